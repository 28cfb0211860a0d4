// @ts-check
import { plainError } from '../errors.js';
import { copyState } from '../events/copies.js';
import { isOwnType, NOTICE } from '../events/own-types.js';
import { reduceEvents } from '../events/reducer.js';
import { LIMITS } from '../limits.js';
import { KeptStates } from '../store/kept-states.js';
import { StoredSink } from './stored-sink.js';
/** @import { Expired } from '../events/own-types.js' */
/** @import { KeptReducer } from '../events/reducer.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { Sink } from './subscription.js' */
/** @import { SinkDeps } from './subscriptions.js' */

/**
 * Reduces all events under one prefix into the stored states of a kept reducer.
 * @implements {Sink}
 */
class KeptStateSink extends StoredSink {
  #reducer;
  #states;
  /** @type {Set<string>} the sources whose states had an event that is gone */
  #stale = new Set();
  /** @type {Map<string, number>} by source, the version up to which expiry has been handled */
  #expired = new Map();
  /** @type {{source: string, to: number, events: any[]} | undefined} what arrives while that source is read again */
  #skipped;
  isRepairing = false;
  oldestPosition = 1;

  /**
   * @param {SinkDeps & {reducers: KeptReducer[]}} deps
   * @param {Scope} scope
   * @param {KeptReducer} reducer
   */
  constructor(deps, scope, reducer) {
    super(deps, scope, true);
    this.#reducer = reducer;
    this.#states = new KeptStates(deps.store, reducer, deps.reducers);
  }

  async startPosition() {
    const { logIdentity } = this.deps.connection;
    await this.deps.writes.settled(this.scope);
    const { position, stale } = await this.#states.progress(this.scope);
    this.#stale = new Set(stale);
    this.#expired.clear();
    if (position >= 0) this.#publish(logIdentity, position);
    return { position: Math.max(position, 0), viaStream: position >= 0 && stale.length === 0 };
  }

  rebase() {
    this.#stale.clear();
    this.#expired.clear();
  }

  /** @param {Change} change */
  apply(change) {
    this.deps.writes.append(this, change);
    const skipped = this.#skipped;
    if (skipped?.to !== change.from) return;
    skipped.to = change.to;
    for (const event of change.events) if (event.source === skipped.source) skipped.events.push(event);
  }

  /** Also writes a page without events, whose position says that the other sources have their initial state. */
  async backpressure() {
    await this.deps.writes.flush((writer) => writer === this);
    this.#repair([]);
  }

  /** @type {(logIdentity: string | null, change: Change) => Promise<boolean>} */
  async write(logIdentity, change) {
    const stale = await this.#states.apply(logIdentity, change, this.subscription.firstHead, this.deps.reporter.notify);
    if (stale === undefined) return false;
    if (change.events.some(({ type }) => type === NOTICE)) this.deps.store.scrubSoon();
    this.recovered();
    this.#publish(logIdentity, change.to);
    this.#repair(stale);
    return true;
  }

  /** @param {unknown} [error] */
  writeFailed(error) {
    this.restart(error);
  }

  /** @param {Expired[]} expired */
  async dropExpired(expired) {
    const { logIdentity } = this.deps.connection;
    const news = expired.filter(({ source, upToVersion }) => this.#expired.get(source) !== upToVersion);
    if (news.length === 0) return;
    await this.deps.writes.settled(this.scope);
    this.#repair(await this.#states.dropExpired(logIdentity, news));
    for (const { source, upToVersion } of news) this.#expired.set(source, upToVersion);
  }

  /** @type {(logIdentity: string | null, to: number, source?: string) => void} */
  #publish(logIdentity, to, source) {
    this.deps.tab.publish({
      t: 'reduced',
      logIdentity,
      id: source ?? this.scope.id,
      cacheAs: this.#reducer.cacheAs,
      to,
    });
  }

  /** @param {string[]} stale */
  async #repair(stale) {
    const { reporter } = this.deps;
    for (const source of stale) this.#stale.add(source);
    if (this.isRepairing || this.#stale.size === 0) return;
    this.isRepairing = true;
    reporter.changed();
    try {
      while (this.#stale.size > 0 && !this.subscription.isClosed) {
        const [source] = this.#stale;
        await this.#replace(source);
      }
    } catch (/** @type {any} */ error) {
      if (error.code !== 'ABORTED') this.subscription.error = plainError(error);
      this.restart();
    }
    this.isRepairing = false;
    this.#skipped = undefined;
    reporter.changed();
  }

  /**
   * Reduces a source again. It stays stale if an event that was read has been erased since.
   * @param {string} source
   */
  async #replace(source) {
    const { connection, subscriptions, writes, reporter } = this.deps;
    const { logIdentity } = connection;
    const skipped = (this.#skipped = { source, to: this.subscription.position, events: [] });
    const reduced = { position: 0, state: copyState(this.#reducer.initial), firstVersion: null };
    let head = 0;
    /** @type {(all: any[], to: number) => boolean} */
    const add = (all, to) => {
      const events = all.filter((event) => event.position > reduced.position && !isOwnType(event));
      reduced.state = reduceEvents(this.#reducer, reduced.state, events, reporter.notify);
      reduced.firstVersion ??= events[0]?.version ?? null;
      reduced.position = Math.max(reduced.position, to);
      return !all.some(({ type, position }) => type === NOTICE && position > head);
    };
    for (let more = true; more;) {
      const options = {
        missing: true,
        limit: LIMITS.pageEvents,
        consistency: 'local',
        atLeast: Math.max(head, skipped.to) || undefined,
      };
      const page = await connection.pull(
        '/v1/events',
        { source, after: reduced.position, ...options },
        connection.signal,
      );
      head ||= page.head;
      subscriptions.observe(page.events);
      if (!add(page.events, page.next)) return;
      more = page.more;
    }
    // Between two writes, each of which would skip more events of a busy source.
    await writes.exclusively(async () => {
      if (!add(skipped.events, skipped.to)) return;
      await writes.saveOwnMarks();
      if ((await this.#states.replace(logIdentity, source, reduced)) === false) return;
      this.deps.store.scrubSoon();
      this.#stale.delete(source);
      this.#expired.delete(source);
      this.#publish(logIdentity, Infinity, source);
    });
  }
}

export { KeptStateSink };
