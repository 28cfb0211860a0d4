import { LIMITS } from './limits.js';

/** Wakes one loop. A wake-up that nobody waits for is kept, so none is lost. */
class Wakeup {
  #raised = false;
  #resume = null;

  raise() {
    this.#raised = true;
    this.#resume?.();
  }

  /** Returns once raised, after `ms` (default: never), or when the signal is aborted. */
  async wait(signal, ms = Infinity) {
    if (!this.#raised && !signal.aborted) {
      await new Promise((resolve) => {
        const wake = () => {
          clearTimeout(timer);
          signal.removeEventListener('abort', wake);
          this.#resume = null;
          resolve();
        };
        const timer = ms === Infinity ? undefined : setTimeout(wake, ms);
        signal.addEventListener('abort', wake);
        this.#resume = wake;
      });
    }
    this.#raised = false;
  }
}

/** Runs it in a task of its own, without the delay that timers have in hidden pages. */
function inOwnTask(run) {
  if (typeof MessageChannel === 'undefined') return void setTimeout(run, 0);
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => {
    port1.close();
    run();
  };
  port2.postMessage(null);
}

/** Exponential backoff with full jitter: anything from nothing to twice the last bound. */
class Backoff {
  #tries = 0;
  #minMs;
  #maxMs;

  constructor({ backoffMinMs, backoffMaxMs }) {
    this.#minMs = backoffMinMs;
    this.#maxMs = backoffMaxMs;
  }

  reset() {
    this.#tries = 0;
  }

  /** How long to wait now; never less than what the other side asked for. */
  next(retryAfterMs = 0) {
    const bound = Math.min(this.#maxMs, this.#minMs * 2 ** this.#tries);
    this.#tries = Math.min(this.#tries + 1, 30);
    const jitter = Math.random() * bound;
    return retryAfterMs > 0 ? Math.min(retryAfterMs, LIMITS.retryAfterMs) + Math.random() * this.#minMs : jitter;
  }
}

const ABORT_CALLBACKS = new WeakMap();

/** Returns a function that unsubscribes. All callbacks of a signal share one listener, because Node.js warns of more than ten. */
function onAbort(signal, callback) {
  if (!ABORT_CALLBACKS.has(signal)) {
    ABORT_CALLBACKS.set(signal, new Set());
    signal.addEventListener('abort', () => ABORT_CALLBACKS.get(signal).forEach((each) => each()));
  }
  if (signal.aborted) callback();
  else ABORT_CALLBACKS.get(signal).add(callback);
  return () => ABORT_CALLBACKS.get(signal).delete(callback);
}

/** Resolves with undefined if the promise has not settled in time. */
function withTimeout(promise, ms) {
  let timer;
  return Promise.race([promise, new Promise((resolve) => (timer = setTimeout(resolve, ms)))]).finally(() => clearTimeout(timer));
}

/** Aborts with any of the signals, and after `ms` unless `onlySignals()` is called or `extend(ms)` sets a new time. `done()` lets go of them. */
function deadline(ms, ...signals) {
  const controller = new AbortController();
  let timedOut = false;
  const abort = () => controller.abort();
  const expire = () => {
    timedOut = true;
    abort();
  };
  let timer = ms === Infinity ? undefined : setTimeout(expire, ms);
  const subscriptions = signals.map((signal) => onAbort(signal, abort));
  return {
    signal: controller.signal,
    timedOut: () => timedOut,
    onlySignals: () => clearTimeout(timer),
    extend(moreMs) {
      clearTimeout(timer);
      timer = setTimeout(expire, moreMs);
    },
    done() {
      clearTimeout(timer);
      for (const unsubscribe of subscriptions) unsubscribe();
    },
  };
}

export { Wakeup, inOwnTask, Backoff, onAbort, withTimeout, deadline };
