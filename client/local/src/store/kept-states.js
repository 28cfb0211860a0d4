// @ts-check
import { groupBy } from '../collections.js';
import { copyState } from '../events/copies.js';
import { committedAt } from '../events/entries.js';
import { isOwnType, NOTICE } from '../events/own-types.js';
import { reduceEvents } from '../events/reducer.js';
import { Scope } from '../events/scope.js';
import { Coverage, NOT_LOADED } from './coverage.js';
import {
  checkStorable,
  getReduced,
  KEPT_LENGTHS_KEY,
  keptKey,
  keptPositionKey,
  keptPositions,
  reducerKey,
  resetReducers,
} from './stored-reducers.js';
import { deleteRecords, forEachRecord, recordsOf } from './tables.js';
/** @import { VarveError } from '../errors.js' */
/** @import { Expired } from '../events/own-types.js' */
/** @import { KeptReducer } from '../events/reducer.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { Store } from './store.js' */
/** @import { Reduced } from './stored-reducers.js' */
/** @import { Change } from './stored-replica.js' */

/** A reducer that this page does not keep may be another page's, so its states stay for this long. */
const UNUSED_REDUCER_MS = 30 * 86_400_000;

/**
 * The stored states of one kept reducer. Each synced prefix has a position, which also holds for its sources that have had
 * no event since. A source without a record has the initial state. One whose record was reset is stale: it had an event that
 * is gone, and must be reduced again. The records have a name of their own, so that no view writes them.
 */
class KeptStates {
  #store;
  #reducer;
  #inUse;

  /**
   * @param {Store} store
   * @param {KeptReducer} reducer
   * @param {KeptReducer[]} inUse all entries of `keep`; it removes what other reducers have left
   */
  constructor(store, reducer, inUse = []) {
    this.#inUse = inUse.map(({ cacheAs }) => cacheAs);
    this.#store = store;
    this.#reducer = reducer;
  }

  /** @param {string} source */
  #key(source, cacheAs = this.#reducer.cacheAs) {
    return keptKey(source, cacheAs);
  }

  /** @param {string} prefix */
  #positionKey(prefix, cacheAs = this.#reducer.cacheAs) {
    return keptPositionKey(prefix, cacheAs);
  }

  /** @type {(tx: StoreTransaction, prefix: string) => Promise<number>} */
  async #positionOf(tx, prefix) {
    return (await tx.get('reducerData', this.#positionKey(prefix)))?.position ?? NOT_LOADED;
  }

  /**
   * A source's state, or the one that a view has stored if that is newer.
   * @param {Scope} scope
   */
  read(scope) {
    const { cacheAs, initial } = this.#reducer;
    return this.#store.transaction('read', async (tx) => {
      const [{ logIdentity }, prefixes, kept, viewed] = await Promise.all([
        tx.get('meta', 'buffer'),
        keptPositions(tx, scope.name),
        getReduced(tx, this.#key(scope.name)),
        getReduced(tx, reducerKey(scope, cacheAs)),
      ]);
      const ofPrefixes = prefixes.flatMap((prefix) => (prefix.cacheAs === cacheAs ? prefix.position : []));
      const position = kept.exists && kept.position < 0 ? NOT_LOADED : Math.max(kept.position, ...ofPrefixes);
      const newer =
        viewed.position > position
          ? viewed
          : { ...kept, position, state: kept.exists ? kept.state : copyState(initial) };
      return { ...newer, isOfView: newer === viewed, logIdentity, sent: [...viewed.sent, ...kept.sent] };
    });
  }

  /**
   * A prefix's position, and its stale sources. Also deletes the states of reducers that are no longer used there.
   * @param {Scope} scope
   */
  progress({ name }) {
    return this.#store.transaction('cache', async (tx) => {
      for (const { cacheAs, writtenAt } of await recordsOf(tx, 'reducerData', this.#positionKey(name, ''))) {
        if (!this.#inUse.includes(cacheAs) && Date.now() - writtenAt > UNUSED_REDUCER_MS)
          await this.#delete(tx, name, cacheAs);
      }
      /** @type {string[]} */
      const stale = [];
      await forEachRecord(tx, 'reducers', name, ({ position }, key) => {
        const [source] = key.split('\0');
        if (position < 0 && key === this.#key(source)) stale.push(source);
      });
      return { position: await this.#positionOf(tx, name), stale };
    });
  }

  /**
   * Reduces the events that the states lack. Resolves with the sources among them that are stale; or with undefined if the
   * store lacks earlier events.
   * @param {string | null} logIdentity
   * @param {Change} change
   * @param {number} readAt the log's head before these events were read, so that they reflect the erasures up to there
   * @param {(error: VarveError) => void} onError
   */
  apply(logIdentity, { scope, from, to, events }, readAt, onError) {
    return this.#store.replica.inLog(logIdentity, async (tx) => {
      const before = await this.#positionOf(tx, scope.name);
      if (Math.max(before, 0) < from) return undefined;
      if (before < 0) await this.#register(tx, scope);
      tx.put('reducerData', this.#positionKey(scope.name), {
        position: Math.max(before, to),
        cacheAs: this.#reducer.cacheAs,
        writtenAt: Date.now(),
      });
      const bySource = groupBy(
        events.filter((event) => event.position > before && (event.type === NOTICE || !isOwnType(event))),
        ({ source }) => source,
      );
      const stale = await Promise.all(
        Array.from(bySource, async ([source, all]) => {
          const key = this.#key(source);
          const notice = all.findLast(({ type }) => type === NOTICE);
          if (notice) await this.#resetOthers(tx, source, notice.position);
          const [record = { position: 0, readAt }, data] = await Promise.all([
            tx.get('reducers', key),
            tx.get('reducerData', key),
          ]);
          const news = all.filter(
            ({ type, position }) => position > record.position && (type !== NOTICE || position > record.readAt),
          );
          if (record.position < 0 || news.some(({ type }) => type === NOTICE))
            return this.#reset(tx, source, all.at(-1).position);
          if (news.length === 0) return [];
          const state = reduceEvents(
            this.#reducer,
            copyState(data ? data.state : this.#reducer.initial),
            news,
            onError,
          );
          await this.#put(
            tx,
            source,
            { position: to, state, firstVersion: data?.firstVersion ?? news[0].version },
            record.readAt,
          );
          return [];
        }),
      );
      return stale.flat();
    });
  }

  /**
   * Resolves with the sources whose states have an expired event. Those stay until they are replaced,
   * in case the network fails first.
   * @type {(logIdentity: string | null, expired: Expired[]) => Promise<string[]>}
   */
  async dropExpired(logIdentity, expired) {
    const stale = await this.#store.replica.inLog(logIdentity, (tx) =>
      Promise.all(
        expired.map(async ({ source, upToVersion }) => {
          const firstVersion = (await tx.get('reducerData', this.#key(source)))?.firstVersion ?? Infinity;
          if (firstVersion > upToVersion) return [];
          await this.#resetOthers(tx, source, Infinity);
          return source;
        }),
      ),
    );
    return stale?.flat() ?? [];
  }

  /**
   * Replaces a state. Resolves with false if it lacks events that have been reduced or skipped.
   * @type {(logIdentity: string | null, source: string, reduced: Reduced) => Promise<boolean | undefined>}
   */
  replace(logIdentity, source, reduced) {
    return this.#store.replica.inLog(logIdentity, async (tx) => {
      const record = await tx.get('reducers', this.#key(source));
      // It may have been withdrawn.
      if (record === undefined) return true;
      if (record.needs > reduced.position) return false;
      await this.#put(tx, source, reduced, reduced.position);
      return true;
    });
  }

  /** @type {(tx: StoreTransaction, prefix: string, cacheAs: string) => Promise<void>} */
  async #delete(tx, prefix, cacheAs) {
    const parts = [this.#key('', cacheAs), this.#positionKey('', cacheAs)];
    for (const table of ['reducers', 'reducerData'])
      await deleteRecords(tx, table, prefix, (_, key) => key.includes(parts[0]) || key.endsWith(parts[1]));
    // The position of a wider prefix would say that these sources have their initial state.
    for (const length of await tx.get('reducerData', KEPT_LENGTHS_KEY))
      tx.delete('reducerData', this.#positionKey(prefix.slice(0, length), cacheAs));
  }

  /** @type {(tx: StoreTransaction, scope: Scope) => Promise<void>} */
  async #register(tx, scope) {
    tx.put('reducerData', KEPT_LENGTHS_KEY, [
      ...new Set(await tx.get('reducerData', KEPT_LENGTHS_KEY)).add(scope.name.length),
    ]);
    const coverage = await Coverage.read(tx, []);
    coverage.advance(scope, NOT_LOADED);
    coverage.save(tx);
  }

  /** @type {(tx: StoreTransaction, source: string, reduced: Reduced, readAt: number) => Promise<void>} */
  async #put(tx, source, { position, state, firstVersion }, readAt) {
    checkStorable(this.#store, this.#reducer.cacheAs, state);
    const [key, viewedKey] = [this.#key(source), reducerKey(new Scope(source), this.#reducer.cacheAs)];
    tx.delete('reducerData', key);
    const [viewed] = await Promise.all([
      tx.get('reducers', viewedKey),
      deleteRecords(tx, 'reducerData', key, (entry) => committedAt(entry) <= position),
    ]);
    tx.put('reducers', key, { key, keyPrefix: '', position, needs: position, readAt, isKept: true });
    tx.put('reducerData', key, { state, firstVersion });
    // Otherwise own events would go on being stored for the view's older state.
    if (!(viewed?.position <= position)) return;
    tx.delete('reducers', viewedKey);
    await deleteRecords(tx, 'reducerData', viewedKey, () => true);
  }

  /**
   * Resets the other reducers of a source, which may never learn that an event is gone. An expiry has no position, and
   * spares the states of views, which may be newer.
   * @type {(tx: StoreTransaction, source: string, position: number) => Promise<unknown>}
   */
  #resetOthers(tx, source, position) {
    return resetReducers(
      tx,
      source,
      position,
      ({ key, isKept }) =>
        (position === Infinity && !isKept) || this.#inUse.some((cacheAs) => key === this.#key(source, cacheAs)),
    );
  }

  /** @type {(tx: StoreTransaction, source: string, skippedTo: number) => Promise<string[]>} */
  async #reset(tx, source, skippedTo) {
    const key = this.#key(source);
    const needs = Math.max(skippedTo, (await tx.get('reducers', key))?.needs ?? 0);
    tx.put('reducers', key, { key, keyPrefix: '', position: NOT_LOADED, needs, isKept: true });
    await deleteRecords(tx, 'reducerData', key, () => true);
    return [source];
  }
}

export { KeptStates };
