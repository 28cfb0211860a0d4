// @ts-check
import { seqKey } from './tables.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { StoreTransaction } from '../varve-local.js' */
/** @import { ReleasedCache } from './stored-replica.js' */

// Maps the tables onto the object stores of the first release. A new object store would need a higher database version,
// which released pages cannot open.

const OBJECT_STORES = ['meta', 'entries', 'sources', 'latest', 'folds'];

/** @type {Record<string, number>} These tables share `latest` with released pages, whose keys begin with a string. */
const TABLE_NUMBERS = { rows: 1, scopes: 2, sent: 3, reducers: 4, reducerData: 5, sentSizes: 6 };

/**
 * A released tab would push part of a unit. With this unknown field, every gateway rejects the event instead, and
 * `intent: false` makes that tab keep it, whatever its `whenRejected` says.
 */
const UNIT_GUARD = ',"unitNeedsNewerClient":true}';

/** @type {(request: IDBRequest) => Promise<any>} */
const resultOf = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/** @param {IDBDatabase} db */
function createObjectStores(db) {
  db.createObjectStore('meta');
  db.createObjectStore('entries', { keyPath: 'seq' }).createIndex('landedSource', 'landedSource');
  db.createObjectStore('sources', { keyPath: 'source' });
  db.createObjectStore('latest', { keyPath: ['source', 'key'] });
  db.createObjectStore('folds', { keyPath: ['source', 'name'] });
}

/** @param {Entry} entry */
const encodeEntry = (entry) => ({
  ...entry,
  ...(entry.state === 'landed' && { landedSource: entry.source }),
  ...(entry.unit && { body: entry.body.slice(0, -1) + UNIT_GUARD, intent: false }),
});

/** @param {any} record */
function decodeEntry(record) {
  delete record?.landedSource;
  return record?.unit ? { ...record, body: `${record.body.slice(0, -UNIT_GUARD.length)}}`, intent: undefined } : record;
}

/**
 * The keys `[first, key]` whose second part has a prefix.
 * @type {(first: string | number, prefix?: string, after?: string) => IDBKeyRange}
 */
const keyRange = (first, prefix = '', after = undefined) => {
  const stem = prefix.replace(/\uffff+$/, '');
  const end = stem === '' ? [] : stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1);
  return globalThis.IDBKeyRange.bound([first, after ?? prefix], [first, end], after !== undefined, true);
};

/** @implements {StoreTransaction} */
class IndexedDbTables {
  #tx;

  /** @param {IDBTransaction} tx */
  constructor(tx) {
    this.#tx = tx;
  }

  /** @type {(table: string, key: string) => [IDBObjectStore, IDBValidKey]} */
  #locate(table, key) {
    if (table === 'meta') return [this.#tx.objectStore('meta'), key];
    if (table === 'intents') return [this.#tx.objectStore('meta'), ['intent', key]];
    if (table === 'entries') return [this.#tx.objectStore('entries'), Number(key)];
    return [this.#tx.objectStore('latest'), [TABLE_NUMBERS[table], key]];
  }

  /** @type {StoreTransaction['get']} */
  async get(table, key) {
    const [store, storeKey] = this.#locate(table, key);
    const record = await resultOf(store.get(storeKey));
    if (table === 'entries') return decodeEntry(record);
    return table in TABLE_NUMBERS ? record?.value : record;
  }

  /** @type {StoreTransaction['scan']} */
  async scan(table, prefix, after, limit) {
    if (table === 'released') return this.#firstReleasedCache();
    /** @type {(range: IDBKeyRange) => Promise<any[]>} */
    const read = (range) => resultOf(this.#locate(table, '')[0].getAll(range, limit));
    if (table === 'entries')
      return (await read(globalThis.IDBKeyRange.lowerBound(Number(after ?? 0), true))).map((record) => [
        seqKey(record.seq),
        decodeEntry(record),
      ]);
    if (table === 'intents')
      return (await read(keyRange('intent', prefix, after))).map((record) => [record.id, record]);
    return (await read(keyRange(TABLE_NUMBERS[table], prefix, after))).map(({ key, value }) => [key, value]);
  }

  /** @type {(table: string, key: string, value: any) => void} */
  put(table, key, value) {
    const [store, storeKey] = this.#locate(table, key);
    if (table === 'entries') store.put(encodeEntry(value));
    else if (table in TABLE_NUMBERS) store.put({ source: TABLE_NUMBERS[table], key, value });
    else store.put(value, storeKey);
  }

  /** @type {StoreTransaction['delete']} */
  delete(table, key) {
    if (table === 'released') return this.#deleteReleasedCache(JSON.parse(key));
    const [store, storeKey] = this.#locate(table, key);
    store.delete(storeKey);
  }

  /** @type {StoreTransaction['clear']} */
  clear(table) {
    const [store] = this.#locate(table, '');
    if (table === 'released') {
      for (const name of ['sources', 'folds']) this.#tx.objectStore(name).clear();
      store.delete(globalThis.IDBKeyRange.lowerBound(['']));
    } else if (table === 'meta' || table === 'entries') store.clear();
    else store.delete(keyRange(TABLE_NUMBERS[table] ?? 'intent'));
  }

  /** @returns {Promise<[string, ReleasedCache][]>} */
  async #firstReleasedCache() {
    const [[keyed], [reduced]] = await Promise.all(
      ['sources', 'folds'].map((name) => resultOf(this.#tx.objectStore(name).getAll(null, 1))),
    );
    if (reduced) return [[JSON.stringify([reduced.source, reduced.name]), reduced]];
    if (!keyed) return [];
    /** @type {any[]} */
    const records = await resultOf(this.#tx.objectStore('latest').getAll(keyRange(keyed.source)));
    return [[JSON.stringify([keyed.source]), { ...keyed, events: records.map(({ event }) => event) }]];
  }

  /** @param {string[]} key */
  #deleteReleasedCache(key) {
    if (key.length > 1) return void this.#tx.objectStore('folds').delete(key);
    this.#tx.objectStore('sources').delete(key[0]);
    this.#tx.objectStore('latest').delete(keyRange(key[0]));
  }
}

export { OBJECT_STORES, resultOf, createObjectStores, IndexedDbTables };
