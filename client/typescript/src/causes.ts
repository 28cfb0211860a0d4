import { format } from 'node:util';
import { NewerEventError } from './errors.js';

/** Causes can form a cycle. */
const MAX_CAUSES = 8;

/** An error, then its causes. */
export function causes(error: unknown, depth = 0): Record<string, unknown>[] {
  if (typeof error !== 'object' || error === null || depth > MAX_CAUSES) return [];
  return [error as Record<string, unknown>, ...causes((error as Error).cause, depth + 1)];
}

/** Returns why an event is left to a newer instance, if that is an error or one of its causes. */
export function deferralIn(error: unknown): NewerEventError | undefined {
  const newer = causes(error).find((one: unknown) => one instanceof NewerEventError) as NewerEventError | undefined;
  return newer?.fromDevice ? undefined : newer;
}

/** An error's message, followed by those of its causes. */
export function withCauses(error: unknown, depth = 0): string {
  if (!(error instanceof Error)) return format('%s', error);
  const message = format('%s', error.message || error.name);
  // Node.js reports a failed connection to a host with several addresses as an AggregateError without a message.
  const cause: unknown = error.cause ?? (error instanceof AggregateError ? error.errors[0] : undefined);
  const rest = cause === undefined || depth === MAX_CAUSES ? '' : withCauses(cause, depth + 1);
  return message.includes(rest) ? message : `${message}: ${rest}`;
}
