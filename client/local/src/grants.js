// @ts-check
import { asVarveError, plainError } from './errors.js';
import { Wakeup } from './waiting.js';

/** Grants are cached like a reducer's state, which released stores and tabs already keep and delete. */
const GRANTS_CACHE = ['_varve/grants', '_varve/grants'];

/**
 * One tab's view of the caller's grants and shares. It polls until the stream reports the tag that it has. That also covers
 * gateways and leading tabs before 0.6, which report none, and a change that is undone before the stream notices it.
 */
class GrantsView {
  #host;
  #signal;
  #wake = new Wakeup();
  /** @type {Set<Function>} */
  #listeners = new Set();
  /** @type {{tag: string, logIdentity: string} | undefined} */
  #fetched;
  /** @type {(value?: unknown) => void} */
  #resolveReady = () => {};
  /** @type {{state: object | undefined, error: object | undefined}} */
  #snapshot = { state: undefined, error: undefined };
  ready = new Promise((resolve) => (this.#resolveReady = resolve));

  /**
   * @param {any} host
   * @param {AbortSignal} signal closes the view
   */
  constructor(host, signal) {
    this.#host = host;
    this.#signal = signal;
    this.#run().finally(this.#resolveReady);
  }

  get state() {
    return this.#snapshot.state;
  }

  get error() {
    return this.#snapshot.error;
  }

  /** @param {Function} listener */
  onChange(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  wake() {
    this.#wake.raise();
  }

  async #run() {
    const host = this.#host;
    const cached = await host.store.loadFold(...GRANTS_CACHE).catch(this.#reportStoreFailure);
    if (cached?.logIdentity === host.logIdentity) this.#update(cached.state);
    const readyIfOffline = () => host.isOffline && this.#resolveReady();
    host.onStatus(readyIfOffline);
    readyIfOffline();

    const backoff = host.backoff();
    while (!this.#signal.aborted) {
      let delayMs = host.timing.backoffMaxMs;
      const isCurrent = this.#fetched?.logIdentity === host.logIdentity && this.#fetched?.tag === host.grantsTag;
      try {
        if (host.mayPull && (!isCurrent || this.error)) await this.#fetch();
        backoff.reset();
      } catch (/** @type {any} */ error) {
        // Not an error of the client's status: a released gateway answers 404, and syncs all the same.
        if (error.code !== 'ABORTED') this.#update(this.state, plainError(error));
        delayMs = host.delayAfter(error, backoff);
      }
      await this.#wake.wait(this.#signal, delayMs);
    }
  }

  async #fetch() {
    const { tag, logIdentity, read, append, shares } = await this.#host.pull('/v1/grants', {}, this.#signal);
    if (this.#signal.aborted) return;
    const state = { read, append, shares };
    if (tag !== this.#fetched?.tag || logIdentity !== this.#fetched?.logIdentity) {
      await this.#host.store.saveFold(...GRANTS_CACHE, { logIdentity, position: 0, state }).catch(this.#reportStoreFailure);
    }
    this.#fetched = { tag, logIdentity };
    // A stream needs a source, and every client may read its own verdicts.
    this.#host.verdicts.follow();
    this.#update(state);
  }

  /**
   * @param {object | undefined} state
   * @param {object} [error]
   */
  #update(state, error) {
    if (this.#signal.aborted || JSON.stringify({ state, error }) === JSON.stringify(this.#snapshot)) return;
    this.#snapshot = { state, error };
    this.#resolveReady();
    for (const listener of [...this.#listeners]) this.#host.call(listener, this.#snapshot);
  }

  /** @param {unknown} error */
  #reportStoreFailure = (error) => this.#host.tell(asVarveError(error, 'STORE_FAILED', 'the cache of grants failed'));
}

export { GrantsView };
