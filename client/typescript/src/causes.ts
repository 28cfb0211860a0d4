import { format } from 'node:util';
import { NewerEventError } from './errors.js';

/** Causes can form a cycle. */
const MAX_CAUSES = 8;

/** Returns why an event is left to a newer instance, if that is an error or one of its causes. */
export function deferralIn(error: unknown, depth = 0): NewerEventError | undefined {
  if (error instanceof NewerEventError) return error.fromDevice ? undefined : error;
  return error instanceof Error && depth < MAX_CAUSES ? deferralIn(error.cause, depth + 1) : undefined;
}

/** An error's message, followed by those of its causes. */
export function withCauses(error: unknown, depth = 0): string {
  if (!(error instanceof Error)) return format('%s', error);
  const message = format('%s', error.message || error.name);
  // Node.js reports a failed connection to a host with several addresses as an AggregateError without a message.
  const cause: unknown = error.cause ?? (error instanceof AggregateError ? error.errors[0] : undefined);
  const causes = cause === undefined || depth === MAX_CAUSES ? '' : withCauses(cause, depth + 1);
  return message.includes(causes) ? message : `${message}: ${causes}`;
}
