// Waiting that an AbortSignal can end.
import { clock } from './clock.js';
import { VarveError } from './errors.js';

/** The signals that end a call: the client's own, and those of its caller. */
export type Signals = readonly (AbortSignal | undefined)[];

/** One listener serves all calls of a signal, since Node.js warns of more than ten. */
const listeners = new WeakMap<AbortSignal, Set<(error: VarveError) => void>>();

function errorOf(signal: AbortSignal): VarveError {
  const cause: unknown = signal.reason;
  if (cause instanceof VarveError && cause.code === 'CLIENT_CLOSED') return cause;
  const why = cause instanceof Error ? cause.message : String(cause);
  return new VarveError('ABORTED', `the call was aborted: ${why}`, { cause });
}

function listenersOf(signal: AbortSignal): Set<(error: VarveError) => void> {
  const known = listeners.get(signal);
  if (known) return known;
  const added = new Set<(error: VarveError) => void>();
  listeners.set(signal, added);
  signal.addEventListener('abort', () => {
    for (const listener of added) listener(errorOf(signal));
  });
  return added;
}

export function throwIfAborted(signals: Signals): void {
  for (const signal of signals) if (signal?.aborted) throw errorOf(signal);
}

/** Calls back when a signal aborts from now on. Returns the function that stops listening. */
export function onAbort(signals: Signals, listener: (error: VarveError) => void): () => void {
  for (const signal of signals) if (signal) listenersOf(signal).add(listener);
  return () => {
    for (const signal of signals) if (signal) listenersOf(signal).delete(listener);
  };
}

/** @param until ends the sleep early, when it resolves or rejects */
export function sleep(millis: number, signals: Signals, until?: Promise<unknown>): Promise<void> {
  return new Promise((resolve, reject) => {
    throwIfAborted(signals);
    const wake = (error?: VarveError) => {
      unlisten();
      clock.clearTimeout(timer);
      if (error) reject(error);
      else resolve();
    };
    const timer = clock.setTimeout(() => wake(), millis);
    const unlisten = onAbort(signals, wake);
    void until?.catch(() => undefined).then(() => wake());
  });
}

/** Pauses between attempts: up to 20 ms at first, doubling to 500 ms, and random so that clients spread out. */
export class Backoff {
  failures = 0;

  /** @param maxRetryAfterMs caps the delay that a node asks for */
  constructor(private readonly maxRetryAfterMs = Infinity) {}

  next(leastMs = 0): number {
    const longest = Math.min(500, 20 * 2 ** this.failures++);
    return Math.min(leastMs, this.maxRetryAfterMs) + longest * (0.5 + Math.random() / 2);
  }

  reset(): void {
    this.failures = 0;
  }
}

/** Wakes one loop at the end of the event loop's turn, so that it sees all changes of that turn together. */
export class Bell {
  private wake: (() => void) | undefined;

  readonly ring = (): void => {
    if (this.wake) clock.setImmediate(this.wake);
    this.wake = undefined;
  };

  rung(): Promise<void> {
    return new Promise((resolve) => (this.wake = resolve));
  }
}
