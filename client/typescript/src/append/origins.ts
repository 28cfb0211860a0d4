// Remembers the log of each result, which its released shape has no property for.
import type { Appended } from './types.js';

/** The identity is empty if unknown. */
export interface Origin {
  readonly log: string;
  readonly identity: Uint8Array;
}

const origins = new WeakMap<Appended, Origin>();

export function withOrigin(result: Appended, origin: Origin): Appended {
  origins.set(result, origin);
  return result;
}

/** Undefined for a copy of a result. */
export function originOf(result: Appended): Origin | undefined {
  return origins.get(result);
}
