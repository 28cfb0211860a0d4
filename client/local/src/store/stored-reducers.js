// @ts-check
import { invalid } from '../errors.js';
import { copyState, isSameState } from '../events/copies.js';
import { committedAt } from '../events/entries.js';
import { Scope } from '../events/scope.js';
import { Coverage, NOT_LOADED } from './coverage.js';
import { deleteRecords, recordsOf, seqKey } from './tables.js';
/** @import { VarveError } from '../errors.js' */
/** @import { Entry } from '../events/entries.js' */
/** @import { OwnEntry } from '../events/own-event.js' */
/** @import { Folded } from '../events/reducer.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { SentRecord } from './sent-sizes.js' */
/** @import { Store } from './store.js' */

/** @typedef {Folded & {position: number, codeHash?: number | undefined}} Reduced a stored state. Those of 0.7 have no hash */

/** @typedef {Reduced & {logIdentity: string | null, sent: Entry[]}} StoredState */

/** A state that others of its source have outlived by this long has a former name. */
const FORMER_NAME_MS = 30 * 86_400_000;

/** The name of all reducers without `cacheAs`, for which only own events are stored. */
const UNCACHED = '_varve/uncached';

/** @type {(scope: Scope, cacheAs: string) => string} */
const reducerKey = (scope, cacheAs) => `${scope.name}\0${scope.keyPrefix}\0${encodeURIComponent(cacheAs)}\0`;

/**
 * Whether a key is of a state that the application has named, or of an own event that waits for one.
 * @param {string} key
 */
const isNamedState = (key) => /^[^\0]+\0[^\0]*\0(?!_varve)[^\0]+\0/.test(key);

/** @type {(tx: StoreTransaction, scope: Scope, cacheAs: string, reduced: Reduced) => Promise<void>} */
const putReduced = async (tx, scope, cacheAs, { position, state, firstVersion, count, error, codeHash }) => {
  const [key, writtenAt] = [reducerKey(scope, cacheAs), Date.now()];
  const all = await recordsOf(tx, 'reducers', scope.sourcePrefix);
  if (all.some((one) => one.key === key && one.position > position)) return;
  for (const other of all.filter((one) => one.key !== key && isNamedState(one.key))) {
    if (other.writtenAt === undefined) tx.put('reducers', other.key, { ...other, writtenAt });
    else if (writtenAt - other.writtenAt > FORMER_NAME_MS)
      for (const table of ['reducers', 'reducerData']) await deleteRecords(tx, table, other.key, () => true);
  }
  await deleteRecords(tx, 'reducerData', key, (entry, entryKey) => entryKey !== key && committedAt(entry) <= position);
  tx.put('reducers', key, { key, keyPrefix: scope.keyPrefix, position, writtenAt });
  tx.put('reducerData', key, { state, firstVersion, count, error, codeHash });
};

/**
 * Drops a source's states and own events from before a position: a reducer cannot remove an event from its state.
 * Resolves with whether there were any.
 * @type {(tx: StoreTransaction, source: string, position: number) => Promise<boolean>}
 */
const resetReducers = async (tx, source, position) => {
  const reducers = await recordsOf(tx, 'reducers', `${source}\0`);
  const spared = reducers.filter((reducer) => reducer.position >= position);
  const reset = reducers.filter((reducer) => !spared.includes(reducer));
  for (const reducer of reset) tx.put('reducers', reducer.key, { ...reducer, position: NOT_LOADED });
  return deleteRecords(tx, 'reducerData', `${source}\0`, (record, key) =>
    record.body === undefined
      ? reset.some((reducer) => reducer.key === key)
      : committedAt(record) < position && !spared.some((reducer) => key.startsWith(reducer.key)),
  );
};

/** The name under which histories are stored, among the kept reducers of 0.7. */
const HISTORY = '_varve/history';

/** The lengths of all prefixes that have a history or kept reducers, by which a source finds its own. */
const KEPT_LENGTHS_KEY = '\0kept';

/** @type {(source: string, cacheAs: string) => string} */
const keptKey = (source, cacheAs) => reducerKey(new Scope(source), `_varve/kept/${cacheAs}`);

/**
 * It lies under the prefix, so that a withdrawal deletes it with the states.
 * @type {(prefix: string, cacheAs: string) => string}
 */
const keptPositionKey = (prefix, cacheAs) => `${prefix}\0\0kept:${encodeURIComponent(cacheAs)}`;

/**
 * The positions of all histories and kept reducers whose prefixes cover a source.
 * @type {(tx: StoreTransaction, source: string) => Promise<{cacheAs: string, position: number, isComplete?: boolean, writtenAt: number}[]>}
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
  const inHistory = Math.max(...kept.flatMap(({ position, isComplete }) => (isComplete ? position : [])));
  const all = [
    ...kept.map(({ cacheAs, position }) => ({ key: keptKey(source, cacheAs), keyPrefix: '', position })),
    ...stored,
  ];
  return [...new Map(all.map((reducer) => [reducer.key, reducer])).values()].flatMap((reducer) =>
    committed
      .filter(
        ({ at, event: { key = '' } }) =>
          at > Math.max(reducer.position, inHistory) && key.startsWith(reducer.keyPrefix),
      )
      .map(({ at, entry }) => ({ table: 'reducerData', key: reducer.key + seqKey(at) + seqKey(entry.seq), entry })),
  );
};

/** @type {(tx: StoreTransaction, key: string) => Promise<Reduced & {sent: Entry[], exists: boolean}>} */
const getReduced = async (tx, key) => {
  const [reducer, sent] = await Promise.all([tx.get('reducers', key), recordsOf(tx, 'reducerData', key)]);
  const stored = reducer?.position >= 0 ? sent.shift() : {};
  // Memory and file stores hold references.
  return {
    ...stored,
    position: reducer?.position ?? NOT_LOADED,
    state: copyState(stored.state),
    sent,
    exists: reducer !== undefined,
  };
};

/**
 * Returns why a state would not come back from the store, if so. Unless `exactly`, it may lose the classes of its objects.
 * @type {(store: Store, cacheAs: string, state: unknown, exactly?: boolean) => VarveError | undefined}
 */
const unstorable = ({ holdsOnlyJson }, cacheAs, state, exactly = false) => {
  try {
    if (!holdsOnlyJson) {
      const copy = globalThis.structuredClone?.(state) ?? state;
      if (!exactly || isSameState(copy, state, true)) return undefined;
      throw new Error('an object in it would lose its class');
    }
    JSON.stringify(state, function (key, json) {
      const value = this[key];
      // JSON has null for both.
      const isScalar = typeof value === 'number' || (exactly && value === undefined && Array.isArray(this));
      const hasClass =
        exactly &&
        value instanceof Object &&
        ![Object.prototype, Array.prototype].includes(Object.getPrototypeOf(value));
      if (isScalar ? Number.isFinite(value) : !(hasClass || json instanceof Map || json instanceof Set)) return json;
      throw new Error(
        `this store holds only JSON, and the state has ${isScalar ? value : `a ${value.constructor.name}`}`,
      );
    });
    return undefined;
  } catch (error) {
    return invalid('cacheAs', `the state of '${cacheAs}' is not stored: ${/** @type {Error} */ (error).message}`);
  }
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
   * @type {(scope: Scope, cacheAs: string) => Promise<StoredState>}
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
    const error = unstorable(this.#store, cacheAs, reduced.state);
    if (error) throw error;
    const state = copyState(reduced.state);
    return this.#store.replica.inLog(logIdentity, async (tx) => {
      await putReduced(tx, scope, cacheAs, { ...reduced, state });
      const coverage = await Coverage.read(tx, [scope]);
      coverage.advance(scope, NOT_LOADED);
      coverage.save(tx);
    });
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

  /** @type {(source: string, position: number) => Promise<void>} */
  async reset(source, position) {
    if (await this.#store.transaction('cache', (tx) => resetReducers(tx, source, position))) this.#store.scrubSoon();
  }
}

export {
  UNCACHED,
  HISTORY,
  KEPT_LENGTHS_KEY,
  keptKey,
  keptPositionKey,
  keptPositions,
  isNamedState,
  unstorable,
  reducerKey,
  getReduced,
  putReduced,
  resetReducers,
  sentForReducers,
  StoredReducers,
};
