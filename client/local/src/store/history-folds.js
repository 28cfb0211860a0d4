// @ts-check
import { getOrCreate } from '../collections.js';
import { ifFull } from '../errors.js';
import { copyState } from '../events/copies.js';
import { codeHashOf, foldEvents } from '../events/reducer.js';
import { Scope } from '../events/scope.js';
import { LIMITS } from '../limits.js';
import { inOwnTask } from '../waiting.js';
import { readKeptState } from './kept-states.js';
import { isApplied } from './stored-expiry.js';
import { chunksKey, historyProgress, sentKey } from './stored-history.js';
import { getReduced, putReduced, reducerKey } from './stored-reducers.js';
import { recordsOf, SCAN_ROWS, seqKey } from './tables.js';
/** @import { VarveError } from '../errors.js' */
/** @import { Entry } from '../events/entries.js' */
/** @import { LogEvent } from '../events/own-types.js' */
/** @import { Folds, Reducer } from '../events/reducer.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { Store } from './store.js' */
/** @import { Reduced } from './stored-reducers.js' */

/**
 * @typedef {object} FoldRequest
 * @property {Scope} part
 * @property {Reducer} reducer
 * @property {(error: VarveError) => void} onError
 * @property {(position: number) => boolean} wants whether to read, or go on reading, a history that ends there
 *
 * @typedef {{logIdentity: string | null, part: Scope, position: number, folds: Folds, sent: Entry[]}} FoldResult
 * @typedef {{after: string | undefined, limit: number}} Cursor
 */

/** A shorter source is folded as fast as its cached state is read, and so never shows an unconfirmed one. */
const HEAD_START_EVENTS = 100;

/**
 * Reads about `LIMITS.foldEvents` events. A chunk has up to a page of them, so each scan's limit follows from the one before.
 * @type {(tx: StoreTransaction, prefix: string, cursor: Cursor) => Promise<{records: [string, any][], next: Cursor | undefined}>}
 */
const readChunks = async (tx, prefix, { after, limit }) => {
  const records = [];
  for (let events = 0; events < LIMITS.foldEvents;) {
    const page = await tx.scan('reducerData', prefix, after, limit);
    records.push(...page);
    if (page.length < limit) return { records, next: undefined };
    const count = page.reduce((sum, [, record]) => sum + (record.length ?? 1), 0);
    events += count;
    [after, limit] = [page[limit - 1][0], Math.min(SCAN_ROWS, Math.ceil((limit * LIMITS.foldEvents) / count))];
  }
  return { records, next: { after, limit } };
};

/** Folds stored histories in short transactions that only read, and keeps the resulting states as head starts. */
class HistoryFolds {
  #store;
  /** @type {Map<string, {requests: FoldRequest[], results: Promise<FoldResult[]>}>} until the store responds */
  #batches = new Map();
  /** Resolves once the views that have opened so far have their head starts, which folds must not delay. */
  headStartsRead = Promise.resolve();

  /** @param {Store} store */
  constructor(store) {
    this.#store = store;
  }

  /**
   * Folds a history from its start. Reducers that open together share the read. Resolves with undefined if the device does not
   * have the whole history, or no newer one.
   * @param {FoldRequest} request
   * @returns {Promise<FoldResult | undefined>}
   */
  async fold(request) {
    const { id } = new Scope(request.part.name, request.part.isList);
    const batch = getOrCreate(this.#batches, id, () => {
      /** @type {FoldRequest[]} */
      const requests = [];
      const close = () => this.#batches.get(id)?.requests === requests && this.#batches.delete(id);
      /** @type {(tx: StoreTransaction) => Promise<undefined>} */
      const start = (tx) => tx.get('meta', 'buffer').then(() => void close());
      return { requests, results: this.#foldAll(request.part, requests, start).finally(close) };
    });
    const index = batch.requests.push(request) - 1;
    return (await batch.results)[index];
  }

  /**
   * The states that other code may have cached under the same name. That of a single source is continued to the history's end.
   * @param {FoldRequest} request
   * @returns {Promise<FoldResult | undefined>}
   */
  headStart(request) {
    const { part, reducer } = request;
    const codeHash = codeHashOf(reducer);
    const key = reducerKey(part, String(reducer.cacheAs));
    /** @param {StoreTransaction} tx */
    const readCached = async (tx) => {
      const cached = await getReduced(tx, key);
      return cached.codeHash === codeHash && !(Number(cached.count) < HEAD_START_EVENTS) && cached;
    };
    const result = part.isList
      ? this.#listHeadStart(part, key.slice(part.name.length), codeHash)
      : this.#foldAll(part, [request], readCached).then(([only]) => only);
    this.headStartsRead = Promise.allSettled([this.headStartsRead, result]).then(() => {});
    return result;
  }

  /** @type {(part: Scope, keyEnd: string, codeHash: number) => Promise<FoldResult | undefined>} */
  #listHeadStart(part, keyEnd, codeHash) {
    return this.#store.transaction('read', async (tx) => {
      const [{ logIdentity }, all] = await Promise.all([
        tx.get('meta', 'buffer'),
        recordsOf(tx, 'reducers', part.name),
      ]);
      const named = all.filter(({ key, position }) => position >= 0 && key.endsWith(keyEnd));
      const records = await Promise.all(named.map(({ key }) => tx.get('reducerData', key)));
      /** @type {Folds} */
      const folds = new Map();
      named.forEach(({ key, position: cachedAt }, i) => {
        if (records[i]?.codeHash === codeHash)
          folds.set(key.slice(0, -keyEnd.length), { ...records[i], state: copyState(records[i].state), cachedAt });
      });
      return folds.size > 0 ? { logIdentity, part, position: -1, folds, sent: [] } : undefined;
    });
  }

  /** @type {(scope: Scope, reducer: Reducer) => ReturnType<typeof readKeptState>} */
  keptState(scope, reducer) {
    return this.#store.transaction('read', (tx) => readKeptState(tx, scope, reducer));
  }

  /**
   * Events that arrive meanwhile are left out. If any are removed meanwhile, the caller learns of that, and folds again.
   * `start` runs in the first transaction, and resolves with a state to continue, or with false to give up.
   * @type {(part: Scope, requests: FoldRequest[], start: (tx: StoreTransaction) => Promise<Reduced | false | undefined>) => Promise<FoldResult[]>}
   */
  async #foldAll({ name, isList }, requests, start) {
    const prefix = isList ? name : chunksKey(name);
    /** @type {FoldResult[] | undefined} */
    let results;
    /** @type {Map<number, LogEvent>} of one source, by position: chunks overlap if their prefixes do */
    const events = new Map();
    let [source, unyielded] = [name, 0];
    const foldSource = async () => {
      const ordered = [...events.values()].sort((a, b) => a.position - b.position);
      events.clear();
      for (let i = 0; i < ordered.length; i += LIMITS.foldEvents) {
        if (unyielded >= LIMITS.foldEvents) unyielded = await new Promise((resolve) => inOwnTask(() => resolve(0)));
        const slice = ordered.slice(i, i + LIMITS.foldEvents);
        unyielded += slice.length;
        requests.forEach(({ part, reducer, onError }, j) =>
          foldEvents(reducer, /** @type {FoldResult[]} */ (results)[j].folds, slice.filter(part.selects), onError),
        );
      }
    };

    /** @type {Cursor | undefined} */
    let cursor;
    /** @type {Reduced | undefined} */
    let cached;
    do {
      const page = await this.#store.transaction('read', async (tx) => {
        const [{ logIdentity }, history, sent, from] = await Promise.all([
          tx.get('meta', 'buffer'),
          historyProgress(tx, name),
          isList || results ? [] : recordsOf(tx, 'reducerData', sentKey(name)),
          results ? cached : start(tx),
        ]);
        if (from === false || !history.isComplete) return undefined;
        const position = Math.max(from?.position ?? 0, history.position);
        const isSame = !results || (logIdentity === results[0].logIdentity && position >= results[0].position);
        if (!isSame || !requests.some(({ wants }) => wants(position))) return undefined;
        const first = { after: from && prefix + seqKey(from.position + 1), limit: 8 };
        return { logIdentity, position, sent, from, ...(await readChunks(tx, prefix, cursor ?? first)) };
      });
      if (!page) return [];
      const { logIdentity, position, sent } = page;
      cached = page.from;
      const folds = () => new Map(cached && [[name, cached]]);
      results ??= requests.map(({ part }) => ({ logIdentity, part, position, sent, folds: folds() }));
      for (const [key, record] of page.records) {
        if (key.includes(sentKey(''))) results[0].sent.push(record);
        if (!key.includes(chunksKey(''))) continue;
        if (record[0].source !== source) await foldSource();
        source = record[0].source;
        for (const event of record)
          if (event.position > (cached?.position ?? 0) && event.position <= results[0].position)
            events.set(event.position, event);
      }
      cursor = page.next;
    } while (cursor);
    await foldSource();
    return results;
  }

  /**
   * Stores states as head starts. It skips one if the history has seen a removal that the state has not: nothing would delete it.
   * @type {(logIdentity: string | null, scope: Scope, reducer: Reducer, states: [string, Reduced][]) => Promise<unknown>}
   */
  save(logIdentity, { keyPrefix }, reducer, states) {
    const codeHash = codeHashOf(reducer);
    /** @type {(tx: StoreTransaction, state: [string, Reduced]) => Promise<void>} */
    const put = async (tx, [source, reduced]) => {
      const [history, hasExpired] = await Promise.all([
        historyProgress(tx, source),
        isApplied(tx, { source, upToVersion: reduced.firstVersion ?? Infinity }),
      ]);
      if (history.isComplete && history.position <= reduced.position && !hasExpired)
        await putReduced(tx, new Scope(source, false, keyPrefix), String(reducer.cacheAs), { ...reduced, codeHash });
    };
    // A head start is not worth an error.
    return this.#store.replica
      .inLog(logIdentity, (tx) => Promise.all(states.map((state) => put(tx, state))))
      .catch(ifFull(() => {}));
  }
}

export { HEAD_START_EVENTS, HistoryFolds };
