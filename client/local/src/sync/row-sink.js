// @ts-check
import { plainError } from '../errors.js';
import { decidedFor } from '../events/intent-record.js';
import { isOwnType } from '../events/own-types.js';
import { LIMITS } from '../limits.js';
import { Coverage } from '../store/coverage.js';
/** @import { Expired, LogEvent } from '../events/own-types.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { PlainError } from '../tabs/messages.js' */
/** @import { SinkDeps } from './subscriptions.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { Load, Sink } from './subscription.js' */

const OLDEST_SCAN_INTERVAL_MS = 3_600_000;

/**
 * Syncs the newest event per key of one scope into the replica, for views or for `keep`. While open rows hold the whole scope,
 * it does not wait for the store; otherwise it holds no events in memory. It stores a kept history in the same transactions.
 * At the start and after a failed write, it continues from its stored position.
 * @implements {Sink}
 */
class RowSink {
  #deps;
  #backoff;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #restartTimer;
  /** @type {Map<string, number>} by source, the version up to which expired events were dropped */
  #expired = new Map();
  /** The store's record of an expiry is trusted only if it is older than this, and so than the pages since. */
  #expiredSince = Date.now();
  #scannedAt = 0;
  #oldestStored = 1;
  /** @type {number | undefined} while its history is incomplete, the position that completes it: that of the rows */
  #historyTarget;
  /** @type {number | undefined} how far the store has the history, if it keeps one. It continues there after a snapshot */
  historyPosition;
  /** The store has refused its last write. */
  isUnstored = false;
  /** @type {PlainError | undefined} set if it cannot continue in memory either, so that its views must sync for themselves */
  error;

  /**
   * @param {SinkDeps} deps
   * @param {Scope} scope
   * @param {{keepsHistory: boolean}} [kept] if it syncs for the option `keep`
   */
  constructor(deps, scope, kept) {
    this.#deps = deps;
    this.scope = scope;
    this.isKept = kept !== undefined;
    if (kept?.keepsHistory) this.historyPosition = this.#historyTarget = 0;
    this.#backoff = deps.connection.backoff();
    this.subscription = deps.subscriptions.subscribe(this);
  }

  get #keepsHistory() {
    return this.historyPosition !== undefined;
  }

  /** The open rows that have all that it has delivered. */
  get #holder() {
    const holder = this.#deps.replica.holderOf(this.scope);
    return Number(holder?.positionOf(this.scope)) >= Math.max(this.subscription.position, 0) ? holder : undefined;
  }

  /** @param {boolean} viaStream whether the stream may bring what it has missed */
  async start(viaStream = false) {
    const { replica, writes, store } = this.#deps;
    const { scope, subscription } = this;
    clearTimeout(this.#restartTimer);
    const resume = subscription.pause();
    try {
      const holder = this.isKept ? undefined : replica.holderOf(scope);
      await (holder ? holder.reading : writes.settled(scope));
      const position = holder?.positionOf(scope) ?? (await store.replica.listCoverage()).of(scope);
      // Another tab may have stored more than this one has in memory.
      if (position >= 0) replica.apply({ scope, from: position, to: position, events: [] });
      if (!this.#keepsHistory) return resume(position, 0, viaStream);
      const history = await store.replica.historyProgress(scope);
      this.historyPosition = history.position;
      this.#historyTarget = history.isComplete ? undefined : position;
      resume(Math.min(position, history.position), 0, viaStream && history.isComplete);
    } catch (error) {
      subscription.error = plainError(error);
      this.restart(error);
    }
  }

  /** @param {unknown} [error] */
  restart(error) {
    if (this.subscription.isClosed) return;
    this.subscription.pause();
    this.#cancelWrites();
    if (error !== undefined) [this.isUnstored, this.error] = [true, plainError(error)];
    this.#deps.subscriptions.announce();
    clearTimeout(this.#restartTimer);
    this.#restartTimer = setTimeout(() => this.start(), this.#backoff.next());
  }

  #cancelWrites() {
    this.#deps.writes.cancel((writer) => writer === this);
  }

  rebase() {
    this.#cancelWrites();
    if (this.#keepsHistory) this.historyPosition = this.#historyTarget = 0;
    this.#expired.clear();
  }

  /** @returns {Load} */
  beginLoad() {
    const { replica, intents } = this.#deps;
    this.#cancelWrites();
    this.#oldestStored = 1;
    this.#expired.clear();
    const load = replica.holderOf(this.scope) ? this.#loadIntoMemory() : this.#loadIntoStore();
    // A later page may be newer than the snapshot. Its events for an own intent come again, and replace the intent then.
    /** @type {(event: LogEvent, asOf: number) => boolean} */
    const isRow = (event, asOf) =>
      !isOwnType(event) && !(event.position > asOf && intents.records.has(decidedFor(event) ?? ''));
    return {
      add: (events, asOf) =>
        load.add(
          events.filter((event) => isRow(event, asOf)),
          asOf,
        ),
      finish: (position) => {
        if (this.#historyTarget !== undefined) this.#historyTarget = position;
        return load.finish(position);
      },
    };
  }

  /** @returns {Load} */
  #loadIntoMemory() {
    /** @type {LogEvent[]} */
    const rows = [];
    return {
      add: (events) => rows.push(...events),
      finish: (position) => {
        const coverage = new Coverage();
        coverage.advance(this.scope, position);
        this.#deps.replica.merge(this.scope, rows, coverage);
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
    } = this.#deps;
    const snapshot = store.replica.snapshot(logIdentity, this.scope);
    /** @type {(write: () => Promise<boolean>) => Promise<boolean>} */
    const step = async (write) => {
      try {
        await writes.saveOwnMarks();
        if (await write()) return true;
        this.restart();
      } catch (error) {
        if (!this.error) reporter.storeFailed(error);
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

  /** @type {(to: number, rows: LogEvent[], isUrgent: boolean) => void} */
  #save(to, rows, isUrgent) {
    const { store, writes } = this.#deps;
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
    const historyTarget = this.#keepsHistory ? (this.#historyTarget ?? 0) : undefined;
    this.#deps.writes.append(this, { ...change, events, historyTarget });
    this.#deps.replica.apply({ ...change, events });
  }

  /** @type {(logIdentity: string | null, change: Partial<Change> & {to: number, expired?: Expired[]}) => void} */
  written(logIdentity, change) {
    const { from, to, events, expired, historyTarget } = change;
    this.#backoff.reset();
    if (this.isUnstored) this.#deps.reporter.changed();
    [this.isUnstored, this.error] = [false, undefined];
    this.#deps.intents.cached(this.scope.selects, to);
    // Only one tab syncs a kept prefix.
    if (this.isKept) this.#deps.tab.post({ t: 'stored', logIdentity, id: this.scope.id, from, to, events, expired });
    if (historyTarget === undefined) return;
    this.historyPosition = to;
    if (this.#historyTarget === undefined || to < historyTarget) return;
    this.#historyTarget = undefined;
    this.#deps.replica.historyStored(this.scope, to);
  }

  /** Kept events must not pile up in memory. A page without events may complete the history. */
  async backpressure() {
    const isBuilding = this.#historyTarget !== undefined;
    if (this.isKept)
      await this.#deps.writes.flush((writer, { isUrgent }) => writer === this && (isUrgent || isBuilding));
  }

  /** @param {unknown} [error] */
  writeFailed(error) {
    // A closed sink does not learn of restores and withdrawals.
    const holder = this.subscription.isClosed || this.#keepsHistory ? undefined : this.#holder;
    if (holder === undefined) return this.restart(error);
    this.isUnstored ||= error !== undefined;
    this.#deps.reporter.changed();
    this.#save(holder.positionOf(this.scope), holder.rows(this.scope), error === undefined);
  }

  get oldestPosition() {
    if (this.#keepsHistory) return 1;
    const positions = this.#holder?.rows(this.scope).map(({ position }) => position) ?? [this.#oldestStored];
    return positions.length > 0 ? positions.reduce((a, b) => Math.min(a, b)) : undefined;
  }

  /** @param {Expired[]} expired */
  async dropExpired(expired) {
    const {
      store,
      writes,
      replica,
      connection: { logIdentity },
    } = this.#deps;
    const { position } = this.subscription;
    const news = expired.filter(({ source, upToVersion }) => this.#expired.get(source) !== upToVersion);
    if (news.length > 0) {
      await writes.settled(this.scope);
      await store.replica
        .dropExpired(logIdentity, news, this.#expiredSince)
        .finally(() => logIdentity === this.#deps.connection.logIdentity && replica.dropExpired(this.scope, news));
      this.written(logIdentity, { to: 0, expired: news });
    }
    for (const { source, upToVersion } of news) this.#expired.set(source, upToVersion);
    // Finding the oldest event reads the whole prefix, which pays only if it may shorten a long answer.
    if (expired.length < LIMITS.pageEvents || Date.now() - this.#scannedAt < OLDEST_SCAN_INTERVAL_MS) return;
    this.#scannedAt = this.#expiredSince = Date.now();
    this.#expired.clear();
    this.#oldestStored = Math.min(position + 1, await store.replica.oldestPosition(this.scope));
  }

  changed() {
    this.#deps.replica.progressed(this.scope);
  }

  close() {
    clearTimeout(this.#restartTimer);
    this.subscription.close();
    this.#deps.writes.flush((writer) => writer === this);
  }
}

export { RowSink };
