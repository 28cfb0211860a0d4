// @ts-check
import { groupBy } from '../collections.js';
import { committedAt } from '../events/entries.js';
import { fieldEraser, hasLostFields } from '../events/erased-fields.js';
import { isOwnType, isRemovedBy, NOTICE } from '../events/own-types.js';
import { isUnder, rowKey, Scope } from '../events/scope.js';
import { LIMITS } from '../limits.js';
import { Coverage, NOT_LOADED } from './coverage.js';
import { putSent } from './sent-sizes.js';
import { applyExpiry, isApplied } from './stored-expiry.js';
import { appendHistory, chunksKey, historyProgress, removeFromHistory } from './stored-history.js';
import { KEPT_LENGTHS_KEY, resetReducers, sentForReducers } from './stored-reducers.js';
import { recordUnits } from './sent-units.js';
import { deleteRecord, deleteRecords, forEachRecord, recordsOf, REPLICA_TABLES, seqKey } from './tables.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { OwnEntry } from '../events/own-event.js' */
/** @import { Expired, LogEvent, Removal } from '../events/own-types.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { HistoryProgress } from './stored-history.js' */
/** @import { Store } from './store.js' */

/**
 * @typedef {{scope: Scope, from: number, to: number, events: LogEvent[], historyTarget?: number | undefined, followsEvents?: boolean | undefined}} Change
 *   all events of a scope after `from`, up to `to`. A kept history is complete once it has reached the `historyTarget`.
 *   With `followsEvents`, a gap before it is known to have events
 *
 * @typedef {object} ReleasedCache what a view of a release before 0.6 has stored
 * @property {string} source the id of its scope
 * @property {string} logIdentity
 * @property {number} position
 * @property {any[]} [events] unless it has a reducer; a list's are wrapped in `{event}`
 * @property {string} name its `cacheAs`
 */

/**
 * Applies the events that are newer than what the replica has. That makes writes idempotent, in any order of tabs and scopes,
 * without stored tombstones. Resolves with whether it replaced a row.
 * @type {(tx: StoreTransaction, coverage: Coverage, events: any[], isSnapshot?: boolean) => Promise<boolean>}
 */
const mergeRows = async (tx, coverage, events, isSnapshot = false) => {
  /** @param {any} event */
  const isNews = (event) => event.position > coverage.at(event);
  const newest = [
    ...new Map(
      events
        .filter((event) => event.key !== undefined && !isOwnType(event) && (isSnapshot || isNews(event)))
        .map((event) => [rowKey(event), event]),
    ),
  ];
  const rows = await Promise.all(newest.map(([key]) => tx.get('rows', key)));
  let hasReplaced = false;
  newest.forEach(([key, event], i) => {
    if ((rows[i]?.position >= event.position || !isNews(event)) && !hasLostFields(event, rows[i])) return;
    hasReplaced ||= rows[i] !== undefined;
    if (event.tombstone) tx.delete('rows', key);
    else tx.put('rows', key, event);
  });
  return hasReplaced;
};

/**
 * By key, because the other sent events may be photos.
 * @type {(tx: StoreTransaction, events: any[], position: number) => Promise<unknown>}
 */
const dropSentOf = (tx, events, position) =>
  Promise.all(
    events.map(async (event) => {
      const entry = await tx.get('sent', rowKey(event));
      if (
        entry &&
        (committedAt(entry) <= position || (event.bufferId === entry.bufferId && event.clientSeq >= entry.seq))
      )
        deleteRecord(tx, 'sent', rowKey(event));
    }),
  );

/**
 * A record is an event, an own entry or a chunk of events. Resolves with whether it changed any.
 * @type {(tx: StoreTransaction, table: string, prefix: string, notice: Removal) => Promise<boolean>}
 */
const eraseStoredFields = async (tx, table, prefix, notice) => {
  if (!notice.redacted) return false;
  const erase = fieldEraser(notice);
  let any = false;
  await forEachRecord(tx, table, prefix, (record, key) => {
    const copies = [record].flat();
    const erased = copies.map((copy) => erase(copy));
    if (erased.every((copy, i) => copy === copies[i])) return;
    tx.put(table, key, Array.isArray(record) ? erased : erased[0]);
    any = true;
  });
  return any;
};

/**
 * Resolves with whether it deleted or changed anything.
 * @type {(tx: StoreTransaction, notice: any) => Promise<boolean>}
 */
const applyNotice = async (tx, { source, data, position }) => {
  const isErased = isRemovedBy(data);
  const hadRows = await deleteRecords(tx, 'rows', `${source}\0`, isErased);
  // A sent event has no version, and maybe only a bound on its position.
  const hadSent = await deleteRecords(
    tx,
    'sent',
    `${source}\0`,
    (entry) => committedAt(entry) < position && (!entry.exact || isErased({ ...entry, version: 1 })),
  );
  const hadEvents = await removeFromHistory(tx, source, data);
  const hadStates = await resetReducers(tx, source, position);
  const hadFields = [
    await eraseStoredFields(tx, 'rows', `${source}\0`, data),
    await eraseStoredFields(tx, 'sent', `${source}\0`, data),
    await eraseStoredFields(tx, 'reducerData', chunksKey(source), data),
  ].includes(true);
  return hadStates || hadEvents || hadRows || hadSent || hadFields;
};

/** Appends wait behind the transaction that removes expired events. */
const EXPIRIES_AT_ONCE = 50;

/**
 * The replica's transactions: `rows` has the newest event per source and key, and `sent` the newest committed own event
 * where that is ahead of the coverage.
 */
class StoredReplica {
  #store;
  /** @type {Promise<Coverage> | undefined} */
  #readingLists;
  /** The position of the last erasure notice. Own events before it may have been in the outbox at that time. */
  #erasedAt = 0;

  /** @param {Store} store */
  constructor(store) {
    this.#store = store;
  }

  /**
   * Skips the work if the log has been replaced.
   * @template T
   * @param {string | null} logIdentity
   * @param {(tx: StoreTransaction) => Promise<T>} work
   * @returns {Promise<T | undefined>}
   */
  inLog(logIdentity, work) {
    return this.#store.transaction('cache', async (tx) =>
      (await tx.get('meta', 'buffer')).logIdentity === logIdentity ? work(tx) : undefined,
    );
  }

  /** @type {(scope: Scope) => Promise<{logIdentity: string | null, position: number, coverage: Coverage, rows: any[], sent: Entry[]}>} */
  read(scope) {
    return this.#store.transaction('read', async (tx) => {
      /** @type {any[]} */
      const rows = [];
      const [{ logIdentity }, coverage, sent] = await Promise.all([
        tx.get('meta', 'buffer'),
        Coverage.read(tx, [scope]),
        recordsOf(tx, 'sent', scope.rowPrefix),
        forEachRecord(tx, 'rows', scope.rowPrefix, (row) => scope.selects(row) && rows.push(row)),
      ]);
      return { logIdentity, position: coverage.of(scope), coverage, rows, sent };
    });
  }

  /** @type {(scopes: Scope[]) => Promise<Coverage>} */
  coverage(scopes) {
    return this.#store.transaction('read', (tx) => Coverage.read(tx, scopes));
  }

  /** One read for all prefixes that start together. */
  listCoverage() {
    return (this.#readingLists ??= this.coverage([]).finally(() => (this.#readingLists = undefined)));
  }

  /** @type {(scope: Scope) => Promise<HistoryProgress>} */
  historyProgress({ name }) {
    return this.#store.transaction('read', (tx) => historyProgress(tx, name));
  }

  /** Deletes all histories, and the states that depend on them. Resolves with whether there were any. */
  dropHistories() {
    return this.#store.transaction('cache', async (tx) => {
      const hasAny = (await tx.get('reducerData', KEPT_LENGTHS_KEY)) !== undefined;
      if (hasAny) for (const table of ['reducers', 'reducerData']) tx.clear(table);
      return hasAny;
    });
  }

  /** @param {Scope} scope */
  async oldestPosition(scope) {
    let oldest = Infinity;
    await this.#store.transaction('read', (tx) =>
      forEachRecord(tx, 'rows', scope.rowPrefix, ({ position }) => (oldest = Math.min(oldest, position))),
    );
    return oldest;
  }

  /**
   * Resolves with the changes that it skipped, because the replica lacks events before them.
   * @type {(logIdentity: string | null, changes: Change[]) => Promise<Change[]>}
   */
  async apply(logIdentity, changes) {
    let hasErased = false;
    const skipped = await this.inLog(logIdentity, async (tx) => {
      const coverage = await Coverage.read(
        tx,
        changes.filter(({ scope, events }) => !scope.isList || events.length > 0).map(({ scope }) => scope),
      );
      const hasSent = (await tx.scan('sent', '', undefined, 1)).length > 0;
      const gaps = changes.filter(({ scope, from }) => coverage.of(scope) < from);
      for (const change of changes.filter((one) => !gaps.includes(one))) {
        const { scope, to, events, historyTarget } = change;
        if (historyTarget !== undefined && !(await appendHistory(tx, change, historyTarget))) {
          gaps.push(change);
          continue;
        }
        await mergeRows(tx, coverage, events);
        for (const notice of events.filter(({ type }) => type === NOTICE)) {
          await applyNotice(tx, notice);
          [hasErased, this.#erasedAt] = [true, notice.position];
        }
        coverage.advance(scope, to);
        if (hasSent) await dropSentOf(tx, events, to);
      }
      coverage.save(tx);
      return gaps;
    });
    if (hasErased) this.#store.scrubSoon();
    return skipped ?? [];
  }

  /**
   * Writes a snapshot, a page per transaction. `finish` resolves with false if a deletion has interfered.
   * @param {string | null} logIdentity
   * @param {Scope} scope
   */
  snapshot(logIdentity, scope) {
    /** @type {Set<number>} */
    const positions = new Set();
    /** @type {string | undefined} */
    let generation;
    let hasRemoved = false;
    /** @type {(work: (tx: StoreTransaction, coverage: Coverage) => Promise<boolean>) => Promise<boolean>} */
    const step = async (work) => {
      const written = await this.inLog(logIdentity, async (tx) => {
        const coverage = await Coverage.read(tx, [scope]);
        if (generation !== undefined && generation !== coverage.generation) return undefined;
        if (await work(tx, coverage)) hasRemoved = true;
        return coverage.generation;
      });
      generation ??= written;
      return written !== undefined;
    };
    return {
      /** @param {any[]} events */
      add: (events) =>
        step((tx, coverage) => {
          for (const { position } of events) positions.add(position);
          coverage.advance(scope, NOT_LOADED);
          coverage.save(tx);
          return mergeRows(tx, coverage, events, true);
        }),
      /** @param {number} asOf */
      finish: async (asOf) => {
        const isComplete = await step(async (tx, coverage) => {
          let deleted = await deleteRecords(
            tx,
            'rows',
            scope.rowPrefix,
            (row) => scope.selects(row) && row.position <= asOf && !positions.has(row.position),
          );
          coverage.advance(scope, asOf);
          coverage.save(tx);
          await forEachRecord(tx, 'sent', scope.rowPrefix, (entry, key) => {
            if (committedAt(entry) > coverage.at(entry)) return;
            deleteRecord(tx, 'sent', key);
            deleted ||= !positions.has(entry.position);
          });
          return deleted;
        });
        if (hasRemoved) this.#store.scrubSoon();
        return isComplete;
      },
    };
  }

  /**
   * Writes a snapshot that is in memory.
   * @type {(logIdentity: string | null, scope: Scope, asOf: number, rows: any[]) => Promise<boolean>}
   */
  async save(logIdentity, scope, asOf, rows) {
    const snapshot = this.snapshot(logIdentity, scope);
    for (let i = 0; i < rows.length; i += LIMITS.pageEvents)
      if (!(await snapshot.add(rows.slice(i, i + LIMITS.pageEvents)))) return false;
    return snapshot.finish(asOf);
  }

  /** @type {(logIdentity: string | null, notices: any[]) => Promise<void>} */
  async erase(logIdentity, notices) {
    const deleted = await this.inLog(logIdentity, (tx) =>
      Promise.all(notices.map((notice) => applyNotice(tx, notice))),
    );
    if (deleted?.includes(true)) this.#store.scrubSoon();
  }

  /**
   * Skips the expiries that were applied before `since`.
   * @type {(logIdentity: string | null, expired: Expired[], since?: number) => Promise<void>}
   */
  async dropExpired(logIdentity, expired, since = 0) {
    const applied = await this.#store.transaction('read', (tx) =>
      Promise.all(expired.map((gone) => isApplied(tx, gone, since))),
    );
    const due = expired.filter((_, i) => !applied[i]);
    while (due.length > 0) {
      const batch = due.splice(0, EXPIRIES_AT_ONCE);
      const deleted = await this.inLog(logIdentity, (tx) => Promise.all(batch.map((gone) => applyExpiry(tx, gone))));
      if (deleted?.includes(true)) this.#store.scrubSoon();
    }
  }

  /**
   * Moves committed entries out of the outbox, and keeps them wherever the replica or a reducer's state is behind.
   * @type {(committed: OwnEntry[], isShown: (source: string) => boolean, maxBytes?: number) => Promise<void>}
   */
  retire(committed, isShown, maxBytes = LIMITS.sentBytes) {
    return this.#store.transaction('cache', async (tx) => {
      const stored = await Promise.all(committed.map(({ entry }) => tx.get('entries', seqKey(entry.seq))));
      // Another tab may have erased fields of the body.
      const retired = committed.flatMap(({ entry, ...own }, i) =>
        stored[i]?.bufferId === entry.bufferId && stored[i].state === 'landed'
          ? { ...own, entry: { ...entry, body: stored[i].body } }
          : [],
      );
      for (const { entry } of retired) tx.delete('entries', seqKey(entry.seq));
      if (retired.some(({ at }) => at < this.#erasedAt)) this.#store.scrubSoon();
      await recordUnits(
        tx,
        retired.map(({ entry }) => entry),
      );
      const bySource = groupBy(
        retired.filter(({ entry }) => isShown(entry.source)),
        ({ entry }) => entry.source,
      );
      if (bySource.size === 0) return;
      const coverage = await Coverage.read(
        tx,
        [...bySource.keys()].map((source) => new Scope(source)),
      );
      const records = await Promise.all(
        [...bySource].map(async ([source, all]) => {
          const ofSource = await sentForReducers(tx, source, all);
          const ahead = new Map(
            all
              .filter(({ event, at }) => event.key !== undefined && at > coverage.at(event))
              .map((own) => [rowKey(own.event), own]),
          );
          for (const [key, { entry, event }] of ahead) {
            const kept = await tx.get('sent', key);
            if (kept?.bufferId !== entry.bufferId || kept.seq < entry.seq)
              ofSource.push({
                table: 'sent',
                key,
                entry: { ...entry, key: event.key, overwrittenAt: kept?.overwrittenAt },
              });
          }
          if (ofSource.length > 0) coverage.advance(new Scope(source), NOT_LOADED);
          return ofSource;
        }),
      );
      coverage.save(tx);
      await putSent(tx, records.flat(), maxBytes);
    });
  }

  /** @type {(logIdentity: string | null, events: {source: string, key: string, position: number}[]) => Promise<unknown>} */
  markOverwritten(logIdentity, events) {
    return this.inLog(logIdentity, async (tx) => {
      for (const [source, ofSource] of groupBy(events, (event) => event.source)) {
        if ((await tx.scan('sent', `${source}\0`, undefined, 1)).length === 0) continue;
        const marks = ofSource.map(async ({ position, key }) => {
          const entry = await tx.get('sent', rowKey({ source, key }));
          if (entry && !(entry.overwrittenAt >= position))
            tx.put('sent', rowKey(entry), { ...entry, overwrittenAt: position });
        });
        await Promise.all(marks);
      }
    });
  }

  /**
   * Deletes everything in these scopes that is not under a readable prefix.
   * @type {(logIdentity: string | null, scopes: Scope[], readable: string[]) => Promise<void>}
   */
  async withdraw(logIdentity, scopes, readable) {
    await this.inLog(logIdentity, async (tx) => {
      const coverage = await Coverage.read(tx, scopes);
      const positions = scopes.map((scope) => coverage.of(scope));
      // Scopes within these go too, even if they were stored after the caller looked.
      for (const stored of coverage.scopes) {
        if (scopes.some((scope) => scope.covers(stored.name)) && !isUnder(readable, stored.name))
          coverage.delete(stored);
      }
      for (const [i, scope] of scopes.entries()) {
        const remaining = readable.filter((prefix) => scope.covers(prefix));
        for (const table of ['rows', 'sent', 'reducers', 'reducerData'])
          await deleteRecords(tx, table, scope.sourcePrefix, (_, key) => !isUnder(remaining, key));
        for (const prefix of remaining) coverage.advance(new Scope(prefix, true, scope.keyPrefix), positions[i]);
      }
      coverage.save(tx);
    });
    this.#store.scrubSoon();
  }

  /** @returns {Promise<void>} */
  clear() {
    return this.#store.transaction('cache', async (tx) => REPLICA_TABLES.forEach((table) => tx.clear(table)));
  }

  /**
   * Moves one cache of a released client into the replica. Resolves with false if there is none.
   * @returns {Promise<boolean>}
   */
  async migrateCache() {
    /** @type {[string, ReleasedCache][]} */
    const [found] = await this.#store.transaction('read', (tx) => tx.scan('released', '', undefined, 1));
    if (found === undefined) return false;
    const [key, cache] = found;
    const { logIdentity, events, position } = cache;
    const scope = Scope.of(cache.source);
    if (events === undefined)
      await this.#store.reducers.save(logIdentity, scope, cache.name, { firstVersion: 1, ...cache });
    else await this.save(logIdentity, scope, position, scope.isList ? events.map(({ event }) => event) : events);
    await this.#store.transaction('cache', async (tx) => tx.delete('released', key));
    return true;
  }
}

export { StoredReplica };
