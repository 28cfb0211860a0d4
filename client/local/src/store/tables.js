// @ts-check
/** @import { StoreTransaction } from '../varve-local.js' */

/** The tables that can be rebuilt from the log. docs/local-stores.md describes their records. */
const REPLICA_TABLES = ['rows', 'scopes', 'sent', 'reducers', 'reducerData', 'sentSizes', 'released'];
const TABLES = ['meta', 'entries', 'intents', ...REPLICA_TABLES];

/** Chromium reads larger pages more slowly. */
const SCAN_ROWS = 250;

/**
 * A key that sorts like the number.
 * @param {number} seq
 */
const seqKey = (seq) => String(seq).padStart(16, '0');

/**
 * Visits the records under a key prefix, a page at a time.
 * @param {StoreTransaction} tx
 * @param {string} table
 * @param {string} prefix
 * @param {(value: any, key: string) => void} visit
 * @param {string} [after] a key with that prefix
 */
async function forEachRecord(tx, table, prefix, visit, after) {
  /** @type {[string, unknown][]} */
  let page = [];
  do {
    page = await tx.scan(table, prefix, page.at(-1)?.[0] ?? after, SCAN_ROWS);
    for (const [key, value] of page) visit(value, key);
  } while (page.length === SCAN_ROWS);
}

/** @type {(tx: StoreTransaction, table: string, prefix: string) => Promise<any[]>} */
const recordsOf = async (tx, table, prefix) => {
  /** @type {unknown[]} */
  const values = [];
  await forEachRecord(tx, table, prefix, (value) => values.push(value));
  return values;
};

/**
 * Deletes a record, and its size if it may be a sent event.
 * @type {(tx: StoreTransaction, table: string, key: string) => void}
 */
const deleteRecord = (tx, table, key) => {
  tx.delete(table, key);
  if (table === 'sent' || table === 'reducerData') tx.delete('sentSizes', key);
};

/**
 * Resolves with whether it deleted any.
 * @type {(tx: StoreTransaction, table: string, prefix: string, matches: (value: any, key: string) => boolean) => Promise<boolean>}
 */
const deleteRecords = async (tx, table, prefix, matches) => {
  let any = false;
  await forEachRecord(tx, table, prefix, (value, key) => {
    if (!matches(value, key)) return;
    deleteRecord(tx, table, key);
    any = true;
  });
  return any;
};

export { SCAN_ROWS, REPLICA_TABLES, TABLES, seqKey, forEachRecord, recordsOf, deleteRecord, deleteRecords };
