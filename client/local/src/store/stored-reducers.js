// @ts-check
import { committedAt } from '../events/entries.js';
import { deleteRecords, forEachRecord, recordsOf, seqKey } from './tables.js';
import { Coverage, NOT_LOADED } from './coverage.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { OwnEntry } from '../events/own-event.js' */
/** @import { Store } from './store.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { Scope } from '../events/scope.js' */

/** @typedef {{position: number, state?: unknown, firstVersion?: number | null}} Reduced a reducer's state, from that version of its source on */

/** Bounds the own events that wait for one reducer, which may never be opened again. */
const MAX_UNREDUCED_CHARACTERS = 16 * 1024 * 1024;

/** The name of all reducers without `cacheAs`, for which only own events are stored. */
const UNCACHED = '_varve/uncached';

/** @type {(scope: Scope, cacheAs: string) => string} */
const reducerKey = (scope, cacheAs) => `${scope.name}\0${scope.keyPrefix}\0${encodeURIComponent(cacheAs)}\0`;

/**
 * Memory and file stores hold references, and the application may change its state.
 * @param {unknown} state
 */
const cloneState = (state) => (typeof structuredClone === 'function' ? structuredClone(state) : state);

/** @type {(tx: StoreTransaction, scope: Scope, cacheAs: string, reduced: Reduced) => Promise<void>} */
const putReduced = async (tx, scope, cacheAs, { position, state, firstVersion }) => {
  const key = reducerKey(scope, cacheAs);
  const before = await tx.get('reducers', key);
  if (before?.position > position) return;
  let characters = 0;
  tx.delete('reducerData', key);
  await forEachRecord(tx, 'reducerData', key, (entry, entryKey) => {
    if (committedAt(entry) <= position) tx.delete('reducerData', entryKey);
    else characters += entry.body.length;
  });
  tx.put('reducers', key, { key, keyPrefix: scope.keyPrefix, position, characters });
  tx.put('reducerData', key, { state, firstVersion });
  const coverage = await Coverage.read(tx, [scope]);
  coverage.advance(scope, NOT_LOADED);
  coverage.save(tx);
};

/**
 * Drops a source's states and own events from before a position: a reducer cannot remove an event from its state.
 * Resolves with whether there were any.
 * @type {(tx: StoreTransaction, source: string, position: number) => Promise<boolean>}
 */
const resetReducers = async (tx, source, position) => {
  let any = false;
  for (const reducer of await recordsOf(tx, 'reducers', `${source}\0`)) {
    if (reducer.position >= position) continue;
    any = (await deleteRecords(tx, 'reducerData', reducer.key, (record, key) => key === reducer.key || committedAt(record) < position)) || any;
    tx.put('reducers', reducer.key, { ...reducer, position: NOT_LOADED });
  }
  return any;
};

/**
 * Keeps a source's committed own events for the reducers whose states lack them. Resolves with whether there are any.
 * @type {(tx: StoreTransaction, source: string, committed: OwnEntry[]) => Promise<boolean>}
 */
const keepForReducers = async (tx, source, committed) => {
  let any = false;
  for (const reducer of await recordsOf(tx, 'reducers', `${source}\0`)) {
    const lacking = committed.filter(({ at, event: { key = '' } }) => at > reducer.position && key.startsWith(reducer.keyPrefix));
    const characters = lacking.reduce((sum, { entry }) => sum + entry.body.length, reducer.characters);
    if (characters > MAX_UNREDUCED_CHARACTERS) {
      tx.delete('reducers', reducer.key);
      await deleteRecords(tx, 'reducerData', reducer.key, () => true);
    } else if (lacking.length > 0) {
      for (const { at, entry } of lacking) tx.put('reducerData', reducer.key + seqKey(at) + seqKey(entry.seq), entry);
      tx.put('reducers', reducer.key, { ...reducer, characters });
      any = true;
    }
  }
  return any;
};

/** The states of reducers with `cacheAs`, each with the committed own events that it lacks. */
class StoredReducers {
  #store;

  /** @param {Store} store */
  constructor(store) {
    this.#store = store;
  }

  /**
   * Also registers the reducer, so that own events are kept for it.
   * @type {(scope: Scope, cacheAs: string) => Promise<Reduced & {logIdentity: string | null, sent: Entry[]}>}
   */
  read(scope, cacheAs) {
    const key = reducerKey(scope, cacheAs);
    return this.#store.transaction('cache', async (tx) => {
      const [{ logIdentity }, reducer, records] = await Promise.all([tx.get('meta', 'buffer'), tx.get('reducers', key), recordsOf(tx, 'reducerData', key)]);
      if (reducer === undefined) tx.put('reducers', key, { key, keyPrefix: scope.keyPrefix, position: NOT_LOADED, characters: 0 });
      const { state, firstVersion } = reducer?.position >= 0 ? records.shift() : /** @type {any} */ ({});
      return { logIdentity, position: reducer?.position ?? NOT_LOADED, state: cloneState(state), firstVersion, sent: records };
    });
  }

  /** @type {(logIdentity: string | null, scope: Scope, cacheAs: string, reduced: Reduced) => Promise<unknown>} */
  save(logIdentity, scope, cacheAs, reduced) {
    const state = cloneState(reduced.state);
    return this.#store.replica.inLog(logIdentity, (tx) => putReduced(tx, scope, cacheAs, { ...reduced, state }));
  }

  /**
   * Drops the own events of reducers without `cacheAs` before the first position that the log still has.
   * @type {(scope: Scope, first: number) => Promise<void>}
   */
  async dropExpired(scope, first) {
    const drop = (/** @type {StoreTransaction} */ tx) => deleteRecords(tx, 'reducerData', reducerKey(scope, UNCACHED), (entry) => committedAt(entry) < first);
    if (await this.#store.transaction('cache', drop)) this.#store.scrubSoon();
  }

  /** @type {(source: string, position: number) => Promise<void>} */
  async reset(source, position) {
    if (await this.#store.transaction('cache', (tx) => resetReducers(tx, source, position))) this.#store.scrubSoon();
  }
}

export { UNCACHED, resetReducers, keepForReducers, StoredReducers };
