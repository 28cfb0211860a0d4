// @ts-check
import { invalid } from '../errors.js';
import { copyState } from '../events/copies.js';
import { committedAt } from '../events/entries.js';
import { Scope } from '../events/scope.js';
import { Coverage, NOT_LOADED } from './coverage.js';
import { deleteRecords, recordsOf, seqKey } from './tables.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { OwnEntry } from '../events/own-event.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { SentRecord } from './sent-sizes.js' */
/** @import { Store } from './store.js' */

/** @typedef {{position: number, state?: unknown, firstVersion?: number | null}} Reduced a reducer's state, from that version of its source on */

/** The name of all reducers without `cacheAs`, for which only own events are stored. */
const UNCACHED = '_varve/uncached';

/** @type {(scope: Scope, cacheAs: string) => string} */
const reducerKey = (scope, cacheAs) => `${scope.name}\0${scope.keyPrefix}\0${encodeURIComponent(cacheAs)}\0`;

/** @type {(tx: StoreTransaction, scope: Scope, cacheAs: string, reduced: Reduced) => Promise<void>} */
const putReduced = async (tx, scope, cacheAs, { position, state, firstVersion }) => {
  const key = reducerKey(scope, cacheAs);
  const before = await tx.get('reducers', key);
  if (before?.position > position) return;
  await deleteRecords(tx, 'reducerData', key, (entry, entryKey) => entryKey !== key && committedAt(entry) <= position);
  tx.put('reducers', key, { key, keyPrefix: scope.keyPrefix, position });
  tx.put('reducerData', key, { state, firstVersion });
  const coverage = await Coverage.read(tx, [scope]);
  coverage.advance(scope, NOT_LOADED);
  coverage.save(tx);
};

/**
 * Drops a source's states and own events from before a position: a reducer cannot remove an event from its state.
 * Resolves with whether there were any.
 * @type {(tx: StoreTransaction, source: string, position: number, isSpared?: (reducer: any) => boolean) => Promise<boolean>}
 */
const resetReducers = async (tx, source, position, isSpared) => {
  const reducers = await recordsOf(tx, 'reducers', `${source}\0`);
  const spared = reducers.filter((reducer) => reducer.position >= position || isSpared?.(reducer));
  const reset = reducers.filter((reducer) => !spared.includes(reducer));
  for (const reducer of reset) tx.put('reducers', reducer.key, { ...reducer, position: NOT_LOADED });
  return deleteRecords(tx, 'reducerData', `${source}\0`, (record, key) =>
    record.body === undefined
      ? reset.some((reducer) => reducer.key === key)
      : committedAt(record) < position && !spared.some((reducer) => key.startsWith(reducer.key)),
  );
};

/** The lengths of all prefixes that kept reducers have synced, by which a source finds its own. */
const KEPT_LENGTHS_KEY = '\0kept';

/** @type {(source: string, cacheAs: string) => string} */
const keptKey = (source, cacheAs) => reducerKey(new Scope(source), `_varve/kept/${cacheAs}`);

/**
 * It lies under the prefix, so that a withdrawal deletes it with the states.
 * @type {(prefix: string, cacheAs: string) => string}
 */
const keptPositionKey = (prefix, cacheAs) => `${prefix}\0\0kept:${encodeURIComponent(cacheAs)}`;

/**
 * The positions of all kept reducers whose prefixes cover a source.
 * @type {(tx: StoreTransaction, source: string) => Promise<{cacheAs: string, position: number}[]>}
 */
const keptPositions = async (tx, source) => {
  /** @type {number[]} */
  const lengths = (await tx.get('reducerData', KEPT_LENGTHS_KEY)) ?? [];
  return (
    await Promise.all(
      lengths.map((length) => recordsOf(tx, 'reducerData', keptPositionKey(source.slice(0, length), ''))),
    )
  ).flat();
};

/**
 * A source's committed own events, for each reducer whose state lacks them.
 * @type {(tx: StoreTransaction, source: string, committed: OwnEntry[]) => Promise<SentRecord[]>}
 */
const sentForReducers = async (tx, source, committed) => {
  const [stored, kept] = await Promise.all([recordsOf(tx, 'reducers', `${source}\0`), keptPositions(tx, source)]);
  // A kept reducer has no record of a source without events.
  const all = [
    ...kept.map(({ cacheAs, position }) => ({ key: keptKey(source, cacheAs), keyPrefix: '', position })),
    ...stored,
  ];
  return [...new Map(all.map((reducer) => [reducer.key, reducer])).values()].flatMap((reducer) =>
    committed
      .filter(({ at, event: { key = '' } }) => at > reducer.position && key.startsWith(reducer.keyPrefix))
      .map(({ at, entry }) => ({ table: 'reducerData', key: reducer.key + seqKey(at) + seqKey(entry.seq), entry })),
  );
};

/** @type {(tx: StoreTransaction, key: string) => Promise<Reduced & {sent: Entry[], exists: boolean}>} */
const getReduced = async (tx, key) => {
  const [reducer, sent] = await Promise.all([tx.get('reducers', key), recordsOf(tx, 'reducerData', key)]);
  const { state, firstVersion } = reducer?.position >= 0 ? sent.shift() : /** @type {any} */ ({});
  // Memory and file stores hold references.
  return {
    position: reducer?.position ?? NOT_LOADED,
    state: copyState(state),
    firstVersion,
    sent,
    exists: reducer !== undefined,
  };
};

/**
 * Refuses a state that would come back from the store as another.
 * @type {(store: Store, cacheAs: string, state: unknown) => void}
 */
const checkStorable = ({ holdsOnlyJson }, cacheAs, state) => {
  if (!holdsOnlyJson) return;
  JSON.stringify(state, (_, value) => {
    const isNumber = typeof value === 'number';
    if (isNumber ? Number.isFinite(value) : !(value instanceof Map || value instanceof Set)) return value;
    throw invalid(
      'cacheAs',
      `the state of '${cacheAs}' is not stored: this store holds only JSON, and the state has ${isNumber ? value : `a ${value.constructor.name}`}`,
    );
  });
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
      const [{ logIdentity }, { exists, ...reduced }] = await Promise.all([
        tx.get('meta', 'buffer'),
        getReduced(tx, key),
      ]);
      if (!exists) tx.put('reducers', key, { key, keyPrefix: scope.keyPrefix, position: NOT_LOADED });
      return { logIdentity, ...reduced };
    });
  }

  /** @type {(logIdentity: string | null, scope: Scope, cacheAs: string, reduced: Reduced) => Promise<unknown>} */
  save(logIdentity, scope, cacheAs, reduced) {
    checkStorable(this.#store, cacheAs, reduced.state);
    const state = copyState(reduced.state);
    return this.#store.replica.inLog(logIdentity, (tx) => putReduced(tx, scope, cacheAs, { ...reduced, state }));
  }

  /**
   * Drops the own events of reducers without `cacheAs` before the first position that the log still has.
   * @type {(scope: Scope, first: number) => Promise<void>}
   */
  async dropExpired(scope, first) {
    const drop = (/** @type {StoreTransaction} */ tx) =>
      deleteRecords(tx, 'reducerData', reducerKey(scope, UNCACHED), (entry) => committedAt(entry) < first);
    if (await this.#store.transaction('cache', drop)) this.#store.scrubSoon();
  }

  /**
   * Spares the states of kept reducers, whose own subscriptions find the same events gone.
   * @type {(source: string, position: number) => Promise<void>}
   */
  async reset(source, position) {
    if (await this.#store.transaction('cache', (tx) => resetReducers(tx, source, position, ({ isKept }) => isKept)))
      this.#store.scrubSoon();
  }
}

export {
  UNCACHED,
  KEPT_LENGTHS_KEY,
  keptKey,
  keptPositionKey,
  keptPositions,
  checkStorable,
  reducerKey,
  getReduced,
  resetReducers,
  sentForReducers,
  StoredReducers,
};
