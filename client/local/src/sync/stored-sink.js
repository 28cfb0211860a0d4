// @ts-check
import { plainError } from '../errors.js';
/** @import { Scope } from '../events/scope.js' */
/** @import { SinkDeps } from './subscriptions.js' */

/** A sink that continues from its stored position, at the start and after a failed write. Subclasses store the events. */
class StoredSink {
  #backoff;
  /** @type {any} */
  #timer;
  /** The store has refused its last write. */
  isUnstored = false;
  /** It cannot go on in memory either, so the views under it must sync for themselves. */
  isStalled = false;

  /**
   * @param {SinkDeps} deps
   * @param {Scope} scope
   * @param {boolean} isKept
   */
  constructor(deps, scope, isKept) {
    this.deps = deps;
    this.scope = scope;
    this.isKept = isKept;
    this.#backoff = deps.connection.backoff();
    this.subscription = deps.subscriptions.subscribe(/** @type {any} */ (this));
  }

  /**
   * @abstract
   * @returns {Promise<{position: number, viaStream: boolean}>} `viaStream` if the stream may bring all that follows
   */
  startPosition() {
    throw new Error('abstract');
  }

  /** @param {boolean} viaStream whether the stream brings what it has missed */
  async start(viaStream = false) {
    clearTimeout(this.#timer);
    const resume = this.subscription.pause();
    try {
      const start = await this.startPosition();
      resume(start.position, 0, viaStream && start.viaStream);
    } catch (error) {
      this.subscription.error = plainError(error);
      this.restart(error);
    }
  }

  /** @param {unknown} [error] */
  restart(error) {
    if (this.subscription.isClosed) return;
    this.subscription.pause();
    this.deps.writes.cancel((writer) => writer === this);
    if (error !== undefined) this.isStalled = this.isUnstored = true;
    this.deps.subscriptions.announce();
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.start(), this.#backoff.next());
  }

  /** The store has taken a write. */
  recovered() {
    this.#backoff.reset();
    if (this.isUnstored) this.deps.reporter.changed();
    this.isStalled = this.isUnstored = false;
  }

  changed() {
    this.deps.replica.progressed(this.scope);
  }

  close() {
    clearTimeout(this.#timer);
    this.subscription.close();
    this.deps.writes.flush((writer) => writer === this);
  }
}

export { StoredSink };
