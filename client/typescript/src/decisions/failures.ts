import { VarveError } from '../errors.js';

const REFUSALS = [
  'EVENTS_GONE',
  'INVALID_ARGUMENT',
  'PERMISSION_DENIED',
  'FAILED_PRECONDITION',
  'SCOPE_TOO_WIDE',
  'STORAGE_FULL',
];

/** Whether a call has committed nothing, for a reason that other events could have avoided. */
export function isRefusal(error: unknown): boolean {
  return error instanceof VarveError && REFUSALS.includes(error.code);
}

export function isFailedCall(error: unknown): boolean {
  return error instanceof VarveError && !isRefusal(error);
}
