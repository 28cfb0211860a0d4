// @ts-check
import { LIMITS } from '../limits.js';
import { Wakeup } from '../waiting.js';
/** @import { Sink, Subscription, SubscriptionDeps } from './subscription.js' */

const EXPIRY_RETRIES_PER_INTERVAL = 8;

/**
 * Finds the events of one subscription that expired after they were pulled, which a stream does not report. A key's newest event
 * expires only together with all older events of its source, so one version per source tells which keys are gone.
 */
class ExpiryChecks {
  #deps;
  #subscription;
  #sink;
  #wake = new Wakeup();

  /**
   * @param {SubscriptionDeps} deps
   * @param {Subscription} subscription
   * @param {Sink} sink
   */
  constructor(deps, subscription, sink) {
    this.#deps = deps;
    this.#subscription = subscription;
    this.#sink = sink;
  }

  checkNow() {
    this.#wake.raise();
  }

  /**
   * Checks at an interval until the signal is aborted.
   * @param {AbortSignal} signal
   */
  async run(signal) {
    const { expiryCheckMs } = this.#deps.timing;
    let failed = false;
    while (!signal.aborted) {
      const timer = setTimeout(
        () => this.checkNow(),
        failed ? expiryCheckMs / EXPIRY_RETRIES_PER_INTERVAL : expiryCheckMs,
      );
      /** @type {any} */ (timer).unref?.();
      await this.#wake.wait(signal);
      clearTimeout(timer);
      // The stream reports lasting failures.
      const isOffline = this.#subscription.isKept && this.#deps.connection.isOffline;
      failed =
        !isOffline &&
        (await this.check(signal).then(
          () => false,
          () => true,
        ));
    }
  }

  /** @param {AbortSignal} signal */
  async check(signal) {
    await this.#deps.subscriptions.expiryChecks.run(() => this.#check(signal));
  }

  /** @param {AbortSignal} signal */
  async #check(signal) {
    if (signal.aborted || !this.#deps.connection.mayPull || this.#subscription.position < 0) return;
    const { scope, oldestPosition } = this.#sink;
    if (oldestPosition === undefined) return;
    const [path, selection] = scope.isList
      ? ['/v1/sources', { prefix: scope.name, expiredFrom: oldestPosition, limit: LIMITS.pageEvents }]
      : ['/v1/source', { source: scope.name }];
    /** @type {any} */
    let page;
    do {
      page = await this.#deps.connection.pull(path, { ...selection, after: page?.next, consistency: 'local' }, signal);
      if (signal.aborted || page.logIdentity !== this.#deps.connection.logIdentity || this.#subscription.position < 0)
        return;
      const expired = [page.sources ?? page]
        .flat()
        .flatMap(({ source, expiredUpToVersion: upToVersion }) => (upToVersion > 0 ? { source, upToVersion } : []));
      if (expired.length > 0) await this.#sink.dropExpired(expired);
    } while (page.more);
  }
}

export { ExpiryChecks };
