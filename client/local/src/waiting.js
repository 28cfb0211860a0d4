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
  for (const signal of signals) {
    if (signal.aborted) abort();
    else signal.addEventListener('abort', abort, { once: true });
  }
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
      for (const signal of signals) signal.removeEventListener('abort', abort);
    },
  };
}

export { Wakeup, inOwnTask, Backoff, deadline };
