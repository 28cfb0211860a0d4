// @ts-check
import { getOrCreate } from '../collections.js';
import { plainError } from '../errors.js';
import { copyState } from '../events/copies.js';
import { codeHashOf, reduceEvents } from '../events/reducer.js';
import { historyProgress, readHistory } from './stored-history.js';
import { getReduced, keptKey, keptPositions, putReduced, reducerKey, unstorable } from './stored-reducers.js';
/** @import { VarveError } from '../errors.js' */
/** @import { Entry } from '../events/entries.js' */
/** @import { Reducer } from '../events/reducer.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { Store } from './store.js' */
/** @import { Reduced } from './stored-reducers.js' */

/**
 * @typedef {Reduced & {logIdentity: string | null, sent: Entry[]}} StoredState
 * @typedef {{scope: Scope, reducer: Reducer, onError: (error: VarveError) => void}} Request
 * @typedef {'ifCached' | 'save' | 'withoutSaving'} Pass `ifCached` gives no states if a cache is missing or behind
 */

/**
 * The state that a kept reducer of 0.7 has left, if that is newer than a view's.
 * @type {(tx: StoreTransaction, request: Request) => Promise<(Reduced & {sent: Entry[]}) | undefined>}
 */
const keptState = async (tx, { scope, reducer: { cacheAs, initial } }) => {
  if (cacheAs === undefined || !scope.isWholeSource) return undefined;
  const prefixes = (await keptPositions(tx, scope.name)).filter((prefix) => prefix.cacheAs === cacheAs);
  if (prefixes.length === 0) return undefined;
  const [kept, viewed] = await Promise.all(
    [keptKey(scope.name, cacheAs), reducerKey(scope, cacheAs)].map((key) => getReduced(tx, key)),
  );
  const position = Math.max(kept.position, ...prefixes.map((prefix) => prefix.position));
  if ((kept.exists && kept.position < 0) || viewed.position > position) return undefined;
  return { ...kept, position, state: kept.exists ? kept.state : copyState(initial) };
};

/** @type {(tx: StoreTransaction, request: Request) => Promise<Reduced>} */
const cachedState = async (tx, { scope, reducer }) => {
  const { cacheAs, initial } = reducer;
  const codeHash = codeHashOf(reducer);
  const cached = cacheAs !== undefined && (await getReduced(tx, reducerKey(scope, cacheAs)));
  return cached && cached.codeHash === codeHash ? cached : { position: 0, state: copyState(initial), codeHash };
};

/** Reduces stored histories, from the cached states where there are any. Reducers of one source that open together share a read. */
class HistoryStates {
  #store;
  /** @type {Map<string, {requests: Request[], states: Promise<(StoredState | undefined)[]>}>} by source, until the store responds */
  #batches = new Map();

  /** @param {Store} store */
  constructor(store) {
    this.#store = store;
  }

  /**
   * Resolves with undefined if the device does not have the whole history.
   * @param {Request} request
   */
  async reduce(request) {
    const { name } = request.scope;
    const batch = getOrCreate(this.#batches, name, () => {
      /** @type {Request[]} */
      const requests = [];
      return { requests, states: this.#reduceBatch(name, requests) };
    });
    const index = batch.requests.push(request) - 1;
    return (await batch.states)[index];
  }

  /** @type {(source: string, requests: Request[]) => Promise<(StoredState | undefined)[]>} */
  async #reduceBatch(source, requests) {
    /** @param {Pass} pass */
    const run = (pass) =>
      this.#store.transaction(pass === 'save' ? 'cache' : 'read', (tx) => this.#reduceIn(tx, source, requests, pass));
    // Reads run side by side, so look first whether the caches are current.
    const states = await run('ifCached').finally(() => this.#close(source, requests));
    // One transaction reads and writes, so that no erasure comes in between. The cache is not worth a failure.
    return states.length > 0 ? states : run('save').catch(() => run('withoutSaving'));
  }

  /** @type {(source: string, requests: Request[]) => void} */
  #close(source, requests) {
    if (this.#batches.get(source)?.requests === requests) this.#batches.delete(source);
  }

  /** @type {(tx: StoreTransaction, source: string, requests: Request[], pass: Pass) => Promise<(StoredState | undefined)[]>} */
  async #reduceIn(tx, source, requests, pass) {
    const [{ logIdentity }, history] = await Promise.all([tx.get('meta', 'buffer'), historyProgress(tx, source)]);
    this.#close(source, requests);
    if (!history.isComplete) {
      const states = await Promise.all(requests.map((request) => keptState(tx, request)));
      return states.map((kept) => kept && { ...kept, logIdentity });
    }
    const starts = await Promise.all(requests.map((request) => cachedState(tx, request)));
    const oldestCache = Math.min(...starts.flatMap(({ position }, i) => (requests[i].reducer.cacheAs ? position : [])));
    if (pass === 'ifCached' && oldestCache === 0) return [];
    const { events, sent } = await readHistory(tx, source, Math.min(...starts.map(({ position }) => position)));
    if (pass === 'ifCached' && events.some(({ position }) => position > oldestCache)) return [];
    return Promise.all(
      requests.map(async ({ scope, reducer, onError }, i) => {
        const after = starts[i].position;
        const reduced = { ...starts[i], logIdentity, sent, position: Math.max(after, history.position) };
        const news = events.filter(
          (event) => event.position > after && event.position <= history.position && scope.selects(event),
        );
        /** @param {VarveError} error */
        const failed = (error) => {
          reduced.error ??= plainError(error);
          onError(error);
        };
        reduced.state = reduceEvents(reducer, reduced.state, news, failed);
        reduced.firstVersion ??= news[0]?.version ?? null;
        if (pass === 'save' && reducer.cacheAs !== undefined && news.length > 0) {
          const error = unstorable(this.#store, reducer.cacheAs, reduced.state, true);
          if (error) failed(error);
          else await putReduced(tx, scope, reducer.cacheAs, { ...reduced, state: copyState(reduced.state) });
        }
        return reduced;
      }),
    );
  }
}

export { HistoryStates };
