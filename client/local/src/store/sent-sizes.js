// @ts-check
import { utf8Length } from '../encoding.js';
import { committedAt } from '../events/entries.js';
import { Coverage } from './coverage.js';
import { deleteRecord, forEachRecord } from './tables.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { StoreTransaction } from '../varve-local.js' */

// Limits the committed own events that wait for a view. Those of earlier releases have no size record, and so stay.

/** @typedef {{table: 'sent' | 'reducerData', key: string, entry: Entry & {key?: string}}} SentRecord */

/** About what an entry's other fields, its size record and its source's position take. */
const SENT_OVERHEAD_BYTES = 384;

/** Eviction reads all sizes, so it frees more than it must. */
const SENT_SHARE_AFTER_EVICTION = 7 / 8;

/**
 * Deletes the oldest events. Resolves with the size of the rest.
 * @type {(tx: StoreTransaction, maxBytes: number) => Promise<number>}
 */
const evictSent = async (tx, maxBytes) => {
  /** @type {{table: string, key: string, at: number, bytes: number}[]} */
  const sizes = [];
  await forEachRecord(tx, 'sentSizes', '', (size, key) => sizes.push({ ...size, key }));
  let total = sizes.reduce((sum, { bytes }) => sum + bytes, 0);
  /** @type {Set<string>} */
  const sources = new Set();
  for (const { table, key, bytes } of sizes.sort((a, b) => a.at - b.at)) {
    if (total <= maxBytes * SENT_SHARE_AFTER_EVICTION) break;
    deleteRecord(tx, table, key);
    sources.add(key.slice(0, key.indexOf('\0')));
    total -= bytes;
  }
  await Promise.all(
    Array.from(sources, async (source) => {
      const rest = await Promise.all(
        ['rows', 'sent', 'reducerData'].map((table) => tx.scan(table, `${source}\0`, undefined, 1)),
      );
      if (rest.flat().length === 0) await Coverage.forget(tx, source);
    }),
  );
  return total;
};

/** @type {(tx: StoreTransaction, records: SentRecord[], maxBytes: number) => Promise<void>} */
const putSent = async (tx, records, maxBytes) => {
  if (records.length === 0) return;
  // An upper bound: deletions and overwrites do not lower it.
  let total = (await tx.get('meta', 'sentBytes')) ?? 0;
  for (const { table, key, entry } of records) {
    const bytes = utf8Length(entry.body) + SENT_OVERHEAD_BYTES;
    tx.put(table, key, entry);
    tx.put('sentSizes', key, { table, at: committedAt(entry), bytes });
    total += bytes;
  }
  tx.put('meta', 'sentBytes', total > maxBytes ? await evictSent(tx, maxBytes) : total);
};

export { putSent };
