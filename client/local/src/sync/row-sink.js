// @ts-check
import { plainError } from '../errors.js';
import { decidedFor } from '../events/intent-record.js';
import { isOwnType } from '../events/own-types.js';
import { LIMITS } from '../limits.js';
import { Coverage, NOT_LOADED } from '../store/coverage.js';
import { StoredSink } from './stored-sink.js';
/** @import { Expired } from '../events/own-types.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { HistoryProgress } from '../store/stored-history.js' */
/** @import { SinkDeps } from './subscriptions.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { Load, Sink } from './subscription.js' */

const NO_HISTORY = { position: NOT_LOADED, isComplete: false };

const OLDEST_SCAN_INTERVAL_MS = 3_600_000;

/**
 * Syncs the newest event per key of one scope into the replica, for views or for `keep`. While open rows hold the whole scope,
 * it does not wait for the store; otherwise it holds no events in memory. It stores a kept history in the same transactions.
 * @implements {Sink}
 */
class RowSink extends StoredSink {
  /** @type {Map<string, number>} by source, the version up to which expired events were dropped */
  #expired = new Map();
  #scannedAt = 0;
  #oldestStored = 1;
  /** @type {HistoryProgress | undefined} as stored, if it keeps the history */
  #history;

  /**
   * @param {SinkDeps} deps
   * @param {Scope} scope
   * @param {{isKept?: boolean, keepsHistory?: boolean}} options
   */
  constructor(deps, scope, { isKept = false, keepsHistory = false } = {}) {
    super(deps, scope, isKept);
    if (keepsHistory) this.#history = NO_HISTORY;
  }

  /** After a snapshot, a history goes on from where it is. */
  get historyPosition() {
    return this.#history && Math.max(this.#history.position, 0);
  }

  /** The open rows that have all that it has delivered. */
  get #holder() {
    const holder = this.deps.replica.holderOf(this.scope);
    return Number(holder?.positionOf(this.scope)) >= Math.max(this.subscription.position, 0) ? holder : undefined;
  }

  async startPosition() {
    const { replica, writes, store } = this.deps;
    const { scope } = this;
    const holder = this.isKept ? undefined : replica.holderOf(scope);
    await (holder ? holder.reading : writes.settled(scope));
    const position = holder?.positionOf(scope) ?? (await store.replica.listCoverage()).of(scope);
    // Another tab may have stored more than this one has in memory.
    if (position >= 0) replica.apply({ scope, from: position, to: position, events: [] });
    if (this.#history === undefined) return { position, viaStream: true };
    this.#history = await store.replica.historyProgress(scope);
    return { position: Math.min(position, Number(this.historyPosition)), viaStream: this.#history.isComplete };
  }

  rebase() {
    this.deps.writes.cancel((writer) => writer === this);
    this.#history &&= NO_HISTORY;
    this.#expired.clear();
  }

  /** @returns {Load} */
  beginLoad() {
    const { replica, intents } = this.deps;
    this.deps.writes.cancel((writer) => writer === this);
    this.#oldestStored = 1;
    this.#expired.clear();
    const load = replica.holderOf(this.scope) ? this.#loadIntoMemory() : this.#loadIntoStore();
    // A later page may be newer than the snapshot. Its events for an own intent come again, and replace the intent then.
    /** @type {(event: any, asOf: number) => boolean} */
    const isRow = (event, asOf) =>
      !isOwnType(event) && !(event.position > asOf && intents.records.has(decidedFor(event) ?? ''));
    return {
      ...load,
      add: (events, asOf) =>
        load.add(
          events.filter((event) => isRow(event, asOf)),
          asOf,
        ),
    };
  }

  /** @returns {Load} */
  #loadIntoMemory() {
    /** @type {any[]} */
    const rows = [];
    return {
      add: (events) => rows.push(...events),
      finish: (position) => {
        const coverage = new Coverage();
        coverage.advance(this.scope, position);
        this.deps.replica.merge(this.scope, rows, coverage);
        this.#save(position, rows, true);
        return this.backpressure();
      },
    };
  }

  /** @returns {Load} */
  #loadIntoStore() {
    const {
      store,
      writes,
      replica,
      tab,
      reporter,
      connection: { logIdentity },
    } = this.deps;
    const snapshot = store.replica.snapshot(logIdentity, this.scope);
    /** @type {(write: () => Promise<boolean>) => Promise<boolean>} */
    const step = async (write) => {
      try {
        await writes.saveOwnMarks();
        if (await write()) return true;
        this.restart();
      } catch (error) {
        if (!this.isStalled) reporter.storeFailed(error);
        this.subscription.error = plainError(error);
        this.restart(error);
      }
      return false;
    };
    return {
      add: (events) => {
        replica.merge(this.scope, events);
        return step(() => snapshot.add(events));
      },
      finish: async (to) => {
        if (!(await step(() => snapshot.finish(to)))) return;
        this.written(logIdentity, { to });
        tab.emit({ t: 'stored', logIdentity, id: this.scope.id, to });
        writes.flushSoon();
      },
    };
  }

  /** @type {(to: number, rows: any[], isUrgent: boolean) => void} */
  #save(to, rows, isUrgent) {
    const { store, writes } = this.deps;
    /** @param {string | null} logIdentity */
    const save = async (logIdentity) =>
      (await store.replica.save(logIdentity, this.scope, to, rows)) && this.written(logIdentity, { to });
    writes.replace(this, save, isUrgent);
  }

  /** @param {Change} change */
  apply(change) {
    // A page may arrive after the expiry of its events was handled.
    const events = change.events.filter((event) => {
      const upToVersion = this.#expired.get(event.source);
      return upToVersion === undefined || isOwnType(event) || event.version > upToVersion;
    });
    this.deps.writes.append(this, { ...change, events, keepsHistory: this.#history !== undefined });
    this.deps.replica.apply({ ...change, events });
  }

  /** @type {(logIdentity: string | null, change: Partial<Change> & {to: number, expired?: Expired[]}) => void} */
  written(logIdentity, change) {
    const { from, to, events, expired } = change;
    this.recovered();
    this.deps.intents.cached(this.scope.selects, to);
    // Only one tab syncs a kept prefix.
    if (this.isKept) this.deps.tab.post({ t: 'stored', logIdentity, id: this.scope.id, from, to, events, expired });
    if (this.#history === undefined || !change.keepsHistory) return;
    const { isComplete = false } = change;
    if (isComplete && !this.#history.isComplete) this.deps.replica.historyStored(this.scope);
    this.#history = { position: to, isComplete };
  }

  /** Kept events must not pile up in memory. A page without events may complete the history. */
  async backpressure() {
    const isBuilding = this.#history?.isComplete === false;
    if (this.isKept)
      await this.deps.writes.flush((writer, { isUrgent }) => writer === this && (isUrgent || isBuilding));
  }

  /** @param {unknown} [error] */
  writeFailed(error) {
    // A closed sink does not learn of restores and withdrawals.
    const holder = this.subscription.isClosed || this.#history ? undefined : this.#holder;
    if (holder === undefined) return this.restart(error);
    this.isUnstored ||= error !== undefined;
    this.deps.reporter.changed();
    this.#save(holder.positionOf(this.scope), holder.rows(this.scope), error === undefined);
  }

  get oldestPosition() {
    if (this.#history) return 1;
    return (
      this.#holder?.rows(this.scope).reduce((oldest, { position }) => Math.min(oldest, position), Infinity) ??
      this.#oldestStored
    );
  }

  /** @param {Expired[]} expired */
  async dropExpired(expired) {
    const {
      store,
      writes,
      replica,
      connection: { logIdentity },
    } = this.deps;
    const { position } = this.subscription;
    const news = expired.filter(({ source, upToVersion }) => this.#expired.get(source) !== upToVersion);
    if (news.length > 0) {
      await writes.settled(this.scope);
      await store.replica
        .dropExpired(logIdentity, news)
        .finally(() => logIdentity === this.deps.connection.logIdentity && replica.dropExpired(this.scope, news));
      this.written(logIdentity, { to: 0, expired: news });
    }
    for (const { source, upToVersion } of news) this.#expired.set(source, upToVersion);
    // Finding the oldest event reads the whole prefix, which pays only if it may shorten a long answer.
    if (expired.length < LIMITS.pageEvents || Date.now() - this.#scannedAt < OLDEST_SCAN_INTERVAL_MS) return;
    this.#scannedAt = Date.now();
    this.#expired.clear();
    this.#oldestStored = Math.min(position + 1, await store.replica.oldestPosition(this.scope));
  }
}

export { RowSink };
