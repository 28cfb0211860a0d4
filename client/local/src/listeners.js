// @ts-check

/**
 * Calls the application. What it throws is reported, and stops no loop.
 * @template T
 * @param {((value: T) => void) | undefined} listener
 * @param {T} value
 */
function callListener(listener, value) {
  try {
    listener?.(value);
  } catch (error) {
    if (typeof globalThis.reportError === 'function') globalThis.reportError(error);
    else console.error('varve-local: a listener failed', error);
  }
}

class Listeners {
  /** @type {Set<(value: any) => void>} */
  #all = new Set();

  /**
   * Returns a function that removes the listener.
   * @param {(value: any) => void} listener
   */
  add(listener) {
    this.#all.add(listener);
    return () => this.#all.delete(listener);
  }

  get isEmpty() {
    return this.#all.size === 0;
  }

  /** @param {unknown} [value] */
  emit(value) {
    for (const listener of [...this.#all]) callListener(listener, value);
  }
}

/**
 * Returns a function that schedules `run` as a microtask, once for any number of calls.
 * @param {() => void} run
 */
function coalesced(run) {
  let isScheduled = false;
  return () => {
    if (isScheduled) return;
    isScheduled = true;
    globalThis.queueMicrotask(() => {
      isScheduled = false;
      run();
    });
  };
}

export { callListener, Listeners, coalesced };
