// @ts-check
import { groupBy } from '../collections.js';
import { committedAt } from '../events/entries.js';
import { isOwnType, isRemovedBy } from '../events/own-types.js';
import { HISTORY, KEPT_LENGTHS_KEY, keptKey, keptPositionKey, keptPositions } from './stored-reducers.js';
import { deleteRecords, forEachRecord, seqKey } from './tables.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { LogEvent, Removal } from '../events/own-types.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { Change } from './stored-replica.js' */

// All events under a kept prefix, in chunks by source. The keys have the form of 0.7's kept reducers.
// Chunks overlap if their prefixes do.

/** @typedef {{position: number, isComplete: boolean}} HistoryProgress it is complete once it has reached the log's head */

/** @param {string} source */
const chunksKey = (source) => `${keptKey(source, HISTORY)}events`;

/**
 * The keys of committed own events that the history lacks begin with a position, and so with a zero.
 * @param {string} source
 */
const sentKey = (source) => `${keptKey(source, HISTORY)}0`;

/** @type {(tx: StoreTransaction, name: string) => Promise<HistoryProgress>} */
const historyProgress = async (tx, name) => {
  const histories = (await keptPositions(tx, name)).filter(({ cacheAs }) => cacheAs === HISTORY);
  return {
    position: Math.max(0, ...histories.map(({ position }) => position)),
    isComplete: histories.some(({ isComplete }) => isComplete),
  };
};

/** @type {(tx: StoreTransaction, prefix: string, progress: HistoryProgress) => Promise<void>} */
const putHistoryProgress = async (tx, prefix, progress) => {
  const lengths = new Set(await tx.get('reducerData', KEPT_LENGTHS_KEY));
  if (!lengths.has(prefix.length)) tx.put('reducerData', KEPT_LENGTHS_KEY, [...lengths, prefix.length]);
  tx.put('reducerData', keptPositionKey(prefix, HISTORY), { cacheAs: HISTORY, ...progress, writtenAt: Date.now() });
};

/**
 * Resolves with false if the history lacks earlier events.
 * @type {(tx: StoreTransaction, change: Change, target: number) => Promise<boolean>}
 */
const appendHistory = async (tx, { scope: { name }, from, to, events }, target) => {
  const before = await historyProgress(tx, name);
  if (before.position < from) return false;
  const isComplete = before.isComplete || to >= target;
  if (to <= before.position && isComplete === before.isComplete) return true;
  await putHistoryProgress(tx, name, { position: Math.max(before.position, to), isComplete });

  const news = events.filter((event) => event.position > before.position && !isOwnType(event));
  const hasSent = news.length > 0 && (await tx.scan('sentSizes', '', undefined, 1)).length > 0;
  const writes = Array.from(
    groupBy(news, ({ source }) => source),
    ([source, chunk]) => {
      const last = chunk[chunk.length - 1].position;
      tx.put('reducerData', chunksKey(source) + seqKey(last) + seqKey(chunk[0].position), chunk);
      /** @param {Entry} entry */
      const isCopied = (entry) =>
        committedAt(entry) <= to || chunk.some((one) => one.bufferId === entry.bufferId && one.clientSeq === entry.seq);
      return hasSent && deleteRecords(tx, 'reducerData', sentKey(source), isCopied);
    },
  );
  await Promise.all(writes);
  return true;
};

/**
 * Removes erased or expired events. Resolves with whether there were any.
 * @type {(tx: StoreTransaction, source: string, gone: Removal) => Promise<boolean>}
 */
const removeFromHistory = async (tx, source, gone) => {
  const isGone = isRemovedBy(gone);
  let any = false;
  await forEachRecord(tx, 'reducerData', chunksKey(source), (/** @type {LogEvent[]} */ chunk, key) => {
    const rest = chunk.filter((event) => !isGone(event));
    if (rest.length === chunk.length) return;
    any = true;
    if (rest.length === 0) tx.delete('reducerData', key);
    else tx.put('reducerData', key, rest);
  });
  return any;
};

export { chunksKey, sentKey, historyProgress, putHistoryProgress, appendHistory, removeFromHistory };
