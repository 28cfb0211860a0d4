// @ts-check
import { groupBy } from '../collections.js';
import { committedAt } from '../events/entries.js';
import { isOwnType, isRemovedBy } from '../events/own-types.js';
import { isUnder } from '../events/scope.js';
import { HISTORY, KEPT_LENGTHS_KEY, keptKey, keptPositionKey, keptPositions } from './stored-reducers.js';
import { deleteRecords, forEachRecord, recordsOf, seqKey } from './tables.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { LogEvent, Removal } from '../events/own-types.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { Change } from './stored-replica.js' */

// All events under a kept prefix, in chunks by source. The keys are those of a kept reducer of 0.7, so that a tab of that
// release deletes them too, at a withdrawal, a restore or a sign-out. Chunks overlap if their prefixes do.

/** @typedef {{position: number, isComplete: boolean}} HistoryProgress it is complete once it has reached the log's head */

/** What this page does not keep may be another page's, so it stays for this long. */
const UNUSED_HISTORY_MS = 30 * 86_400_000;

/** A tab of 0.7 may still use the states that a history has replaced. */
const REPLACED_STATES_MS = 86_400_000;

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

/**
 * Deletes a prefix's history, or the states of its kept reducers, if nothing has written them for long. It spares what the
 * kept `histories` need.
 * @type {(tx: StoreTransaction, prefix: string, histories: string[]) => Promise<void>}
 */
const deleteUnusedHistory = async (tx, prefix, histories) => {
  const records = await recordsOf(tx, 'reducerData', keptPositionKey(prefix, ''));
  const keepsHistory = isUnder(histories, prefix);
  if (keepsHistory && !records.some(({ isComplete }) => isComplete)) return;
  const spared = keepsHistory ? [] : histories;
  for (const { cacheAs, writtenAt } of records) {
    if (keepsHistory && cacheAs === HISTORY) continue;
    if (Date.now() - writtenAt < (keepsHistory ? REPLACED_STATES_MS : UNUSED_HISTORY_MS)) continue;
    const [ofSource, ofPrefix] = [keptKey('', cacheAs), keptPositionKey('', cacheAs)];
    for (const table of ['reducers', 'reducerData'])
      await deleteRecords(
        tx,
        table,
        prefix,
        (_, key) => !isUnder(spared, key) && (key.includes(ofSource) || key.endsWith(ofPrefix)),
      );
    // The position of a wider prefix would say that these sources have no events.
    for (const length of await tx.get('reducerData', KEPT_LENGTHS_KEY))
      tx.delete('reducerData', keptPositionKey(prefix.slice(0, length), cacheAs));
  }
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
  const lengths = new Set(await tx.get('reducerData', KEPT_LENGTHS_KEY));
  if (!lengths.has(name.length)) tx.put('reducerData', KEPT_LENGTHS_KEY, [...lengths, name.length]);
  const position = Math.max(before.position, to);
  tx.put('reducerData', keptPositionKey(name, HISTORY), {
    cacheAs: HISTORY,
    position,
    isComplete,
    writtenAt: Date.now(),
  });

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

/**
 * A source's events after a position, oldest first, and the committed own events that follow them.
 * @type {(tx: StoreTransaction, source: string, after: number) => Promise<{events: LogEvent[], sent: Entry[]}>}
 */
const readHistory = async (tx, source, after) => {
  /** @type {Map<number, LogEvent>} */
  const byPosition = new Map();
  /** @param {LogEvent[]} chunk */
  const add = (chunk) => chunk.forEach((event) => event.position > after && byPosition.set(event.position, event));
  const [sent] = await Promise.all([
    recordsOf(tx, 'reducerData', sentKey(source)),
    forEachRecord(tx, 'reducerData', chunksKey(source), add, chunksKey(source) + seqKey(after + 1)),
  ]);
  return { events: [...byPosition.values()].sort((a, b) => a.position - b.position), sent };
};

export { historyProgress, deleteUnusedHistory, appendHistory, removeFromHistory, readHistory };
