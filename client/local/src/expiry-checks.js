// @ts-check
import { LIMITS } from './limits.js';
import { Wakeup } from './waiting.js';

const EXPIRY_RETRIES_PER_INTERVAL = 8;

/**
 * Finds the events of one view that expired after they were pulled, which a stream does not report. A key's newest event
 * expires only together with all older events of its source, so one version per source tells which keys are gone.
 */
class ExpiryChecks {
  #host;
  #view;
  #wake = new Wakeup();

  /**
   * @param {any} host
   * @param {any} view
   */
  constructor(host, view) {
    this.#host = host;
    this.#view = view;
  }

  checkNow() {
    this.#wake.raise();
  }

  /**
   * Checks at an interval until the signal is aborted.
   * @param {AbortSignal} signal
   */
  async run(signal) {
    const { expiryCheckMs } = this.#host.timing;
    let failed = false;
    while (!signal.aborted) {
      const timer = setTimeout(() => this.checkNow(), failed ? expiryCheckMs / EXPIRY_RETRIES_PER_INTERVAL : expiryCheckMs);
      /** @type {any} */ (timer).unref?.();
      await this.#wake.wait(signal);
      clearTimeout(timer);
      // The stream reports lasting failures. A gateway of an earlier release answers 400 for a list.
      failed = await this.#check(signal).then(() => false, (error) => error.status !== 400);
    }
  }

  /** @param {AbortSignal} signal */
  async #check(signal) {
    const { scope, oldestPosition } = this.#view;
    if (signal.aborted || !this.#host.mayPull || oldestPosition === Infinity) return;
    const [path, selection] = scope.isList
      ? ['/v1/sources', { prefix: scope.name, expiredFrom: oldestPosition, limit: LIMITS.pageEvents }]
      : ['/v1/source', { source: scope.name }];
    /** @type {any} */
    let page;
    do {
      page = await this.#host.pull(path, { ...selection, after: page?.next, consistency: 'local' }, signal);
      this.#view.dropExpired(page.logIdentity, page.sources ?? [page]);
    } while (page.more);
  }
}

export { ExpiryChecks };
