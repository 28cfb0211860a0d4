// @ts-check
import { ifFull } from '../errors.js';
import { isUnder, Scope } from '../events/scope.js';
import { replacedStates } from './kept-states.js';
import { historyProgress, putHistoryProgress } from './stored-history.js';
import { HISTORY, isNamedState, KEPT_LENGTHS_KEY, keptKey, keptPositionKey } from './stored-reducers.js';
import { deleteRecords, recordsOf } from './tables.js';
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { Store } from './store.js' */

// Deletes what has left the option `keep`.

/** What this page does not keep may be another page's, so it stays for this long unless the store is full. */
const UNUSED_HISTORY_MS = 30 * 86_400_000;

/**
 * Deletes what is kept under one name and prefix. Resolves with whether there was any.
 * @type {(tx: StoreTransaction, prefix: string, name: string, spared: string[]) => Promise<boolean>}
 */
const deleteKept = async (tx, prefix, name, spared) => {
  const [ofSource, ofPrefix] = [keptKey('', name), keptPositionKey('', name)];
  /** @type {(record: unknown, key: string) => boolean} */
  const matches = (_, key) => !isUnder(spared, key) && (key.includes(ofSource) || key.endsWith(ofPrefix));
  await deleteRecords(tx, 'reducers', prefix, matches);
  const hadAny = await deleteRecords(tx, 'reducerData', prefix, matches);
  // The position of a wider prefix would say that these sources have no events.
  for (const length of (await tx.get('reducerData', KEPT_LENGTHS_KEY)) ?? [])
    if (length < prefix.length) tx.delete('reducerData', keptPositionKey(prefix.slice(0, length), name));
  return hadAny;
};

/**
 * Deletes the histories under a prefix, except the kept ones, which continue from their positions.
 * @type {(store: Store, prefix: string, histories: string[]) => Promise<boolean>}
 */
const deleteHistories = (store, prefix, histories) => {
  /** @param {string[]} continued */
  const run = (continued) =>
    store.transaction('cache', async (tx) => {
      const progress = await Promise.all(continued.map((name) => historyProgress(tx, name)));
      if (!(await deleteKept(tx, prefix, HISTORY, histories))) return false;
      for (const [i, name] of continued.entries())
        if (progress[i].position > 0) await putHistoryProgress(tx, name, progress[i]);
      return true;
    });
  // A full store may only delete.
  return run(histories).catch(ifFull(() => run([])));
};

/**
 * Deletes what no page has kept for long.
 * @type {(store: Store, kept: {prefixes: string[], histories: string[]}) => Promise<void>}
 */
const deleteUnused = async (store, { prefixes, histories }) => {
  if (!(await store.transaction('read', (tx) => tx.get('reducerData', KEPT_LENGTHS_KEY)))) return;
  const stored = (await store.replica.listCoverage()).scopes.map(({ name }) => name);
  const candidates = [...new Set([...stored, ...prefixes])].sort();
  const positions = await store.transaction('read', (tx) =>
    Promise.all(candidates.map((prefix) => recordsOf(tx, 'reducerData', keptPositionKey(prefix, '')))),
  );
  /** @param {{writtenAt: number}} position */
  const isRecent = ({ writtenAt }) => Date.now() - writtenAt < UNUSED_HISTORY_MS;
  const used = [...histories, ...candidates.filter((_, i) => positions[i].some(isRecent))];
  for (const [i, prefix] of candidates.entries()) {
    const isUsed = isUnder(used, prefix);
    for (const name of isUsed ? replacedStates(positions[i]) : positions[i].map(({ cacheAs }) => cacheAs)) {
      if (name === HISTORY) await deleteHistories(store, prefix, used);
      else await store.transaction('cache', (tx) => deleteKept(tx, prefix, name, isUsed ? [] : used));
    }
  }
};

/**
 * Makes space in a full store. Resolves with whether it deleted anything.
 * @param {Store} store
 * @param {object} used
 * @param {string[]} used.histories
 * @param {string[]} used.names of the states that open views have
 * @param {string[] | undefined} used.prefixes outside of which the rows go too
 * @param {string | null} used.logIdentity
 */
const deleteUnkept = async (store, { histories, names, prefixes, logIdentity }) => {
  const hadHistories = await deleteHistories(store, '', histories);
  const encoded = names.map(encodeURIComponent);
  /** @type {(record: unknown, key: string) => boolean} */
  const isFormer = (_, key) => isNamedState(key) && !encoded.includes(key.split('\0')[2]);
  const hadStates = await store.transaction(
    'cache',
    async (tx) => (await deleteRecords(tx, 'reducers', '', isFormer)) && deleteRecords(tx, 'reducerData', '', isFormer),
  );
  const scopes = (await store.replica.coverage([new Scope('', true)])).scopes.filter(
    ({ name }) => prefixes && !isUnder(prefixes, name),
  );
  if (prefixes && scopes.length > 0) await store.replica.withdraw(logIdentity, scopes, prefixes);
  return hadHistories || hadStates || scopes.length > 0;
};

export { deleteUnused, deleteUnkept };
