// @ts-check
import { copyState } from '../events/copies.js';
import { getReduced, HISTORY, keptKey, keptPositions, reducerKey } from './stored-reducers.js';
/** @import { Reducer } from '../events/reducer.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { StoredState } from './stored-reducers.js' */

// Release 0.7 kept a state for each source under a prefix, instead of the history. They show until a history replaces them.

/**
 * A source's kept state, if that is newer than the one that a view has stored.
 * @type {(tx: StoreTransaction, scope: Scope, reducer: Reducer) => Promise<StoredState | undefined>}
 */
const readKeptState = async (tx, scope, { cacheAs, initial }) => {
  if (cacheAs === undefined || !scope.isWholeSource) return undefined;
  const prefixes = (await keptPositions(tx, scope.name)).filter((prefix) => prefix.cacheAs === cacheAs);
  if (prefixes.length === 0) return undefined;
  const [kept, viewed] = await Promise.all(
    [keptKey(scope.name, cacheAs), reducerKey(scope, cacheAs)].map((key) => getReduced(tx, key)),
  );
  const position = Math.max(kept.position, ...prefixes.map((prefix) => prefix.position));
  if ((kept.exists && kept.position < 0) || viewed.position > position) return undefined;
  const { logIdentity } = await tx.get('meta', 'buffer');
  return { ...kept, logIdentity, position, state: kept.exists ? kept.state : copyState(initial) };
};

/**
 * The names of the kept states that a complete history has replaced.
 * @param {{cacheAs: string, isComplete?: boolean}[]} positions of all that is kept for one prefix
 */
const replacedStates = (positions) =>
  positions.some(({ isComplete }) => isComplete)
    ? positions.flatMap(({ cacheAs }) => (cacheAs === HISTORY ? [] : cacheAs))
    : [];

export { readKeptState, replacedStates };
