// @ts-check
import { plainError } from '../errors.js';
import { copyState } from '../events/copies.js';
import { reduceEvents } from '../events/reducer.js';
import { historyProgress, readHistory } from './stored-history.js';
import { getReduced, keptKey, keptPositions, putReduced, reducerKey, unstorable } from './stored-reducers.js';
/** @import { VarveError } from '../errors.js' */
/** @import { Entry } from '../events/entries.js' */
/** @import { LogEvent } from '../events/own-types.js' */
/** @import { Reducer } from '../events/reducer.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { Store } from './store.js' */
/** @import { Reduced } from './stored-reducers.js' */

/** @typedef {Reduced & {logIdentity: string | null, sent: Entry[]}} StoredState */

/**
 * The state that a kept reducer of 0.7 has left, if that is newer than a view's.
 * @type {(tx: StoreTransaction, scope: Scope, reducer: Reducer) => Promise<(Reduced & {sent: Entry[]}) | undefined>}
 */
const keptState = async (tx, scope, { cacheAs, initial }) => {
  const prefixes = (await keptPositions(tx, scope.name)).filter((prefix) => prefix.cacheAs === cacheAs);
  if (cacheAs === undefined || !scope.isWholeSource || prefixes.length === 0) return undefined;
  const [kept, viewed] = await Promise.all(
    [keptKey(scope.name, cacheAs), reducerKey(scope, cacheAs)].map((key) => getReduced(tx, key)),
  );
  const position = Math.max(kept.position, ...prefixes.map((prefix) => prefix.position));
  if ((kept.exists && kept.position < 0) || viewed.position > position) return undefined;
  return { ...kept, position, state: kept.exists ? kept.state : copyState(initial) };
};

/**
 * Reduces a source's stored history, from the cached state if there is one. Resolves with undefined if the device does not
 * have the whole history.
 * @type {(store: Store, scope: Scope, reducer: Reducer, onError: (error: VarveError) => void) => Promise<StoredState | undefined>}
 */
const reduceHistory = async (store, scope, reducer, onError) => {
  const { cacheAs } = reducer;
  /** @param {StoreTransaction} tx */
  const read = async (tx) => {
    const [{ logIdentity }, history, cached] = await Promise.all([
      tx.get('meta', 'buffer'),
      historyProgress(tx, scope.name),
      cacheAs === undefined ? undefined : getReduced(tx, reducerKey(scope, cacheAs)),
    ]);
    if (!history.isComplete) {
      const kept = await keptState(tx, scope, reducer);
      return kept && { ...kept, logIdentity, events: [] };
    }
    const start = cached && cached.position >= 0 ? cached : { position: 0, state: copyState(reducer.initial) };
    const { events, sent } = await readHistory(tx, scope.name, start.position);
    const position = Math.max(start.position, history.position);
    const selected = events.filter((event) => event.position <= position && scope.selects(event));
    return { ...start, logIdentity, position, sent, events: selected };
  };

  /** @type {(tx: StoreTransaction | undefined, found: Awaited<ReturnType<typeof read>>) => Promise<StoredState | undefined>} */
  const reduce = async (tx, found) => {
    if (found === undefined) return undefined;
    /** @type {StoredState & {events: LogEvent[]}} */
    const { events, ...reduced } = found;
    /** @param {VarveError} error */
    const failed = (error) => {
      reduced.error ??= plainError(error);
      onError(error);
    };
    reduced.state = reduceEvents(reducer, reduced.state, events, failed);
    reduced.firstVersion ??= events[0]?.version ?? null;
    if (tx && cacheAs !== undefined && events.length > 0) {
      const error = unstorable(store, cacheAs, reduced.state, true);
      if (error) failed(error);
      else await putReduced(tx, scope, cacheAs, { ...reduced, state: copyState(reduced.state) });
    }
    return reduced;
  };

  const withoutCaching = async () => reduce(undefined, await store.transaction('read', read));
  if (cacheAs === undefined) return withoutCaching();
  /** @param {StoreTransaction} tx */
  const hasState = async (tx) => (await tx.get('reducers', reducerKey(scope, cacheAs)))?.position >= 0;
  // Reads run side by side, so look first where there is probably little to reduce.
  const found = await store.transaction('read', async (tx) => ((await hasState(tx)) ? read(tx) : undefined));
  if (found?.events.length === 0) return reduce(undefined, found);
  // One transaction reads and writes, so that no erasure comes in between. The cache is not worth a failure.
  return store.transaction('cache', async (tx) => reduce(tx, await read(tx))).catch(withoutCaching);
};

export { reduceHistory };
