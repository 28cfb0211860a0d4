// @ts-check
import { asVarveError, invalid, VarveError } from '../errors.js';
import { TaskQueue } from '../task-queue.js';
import { customStore } from './store.js';
/** @import { SqliteQuery, StoreBackend, StoreTransaction } from '../varve-local.js' */

const SQLITE_SETUP = [
  // A write-ahead log keeps deleted records, and so does the default journal under an exclusive lock.
  'PRAGMA journal_mode = TRUNCATE',
  'PRAGMA secure_delete = ON',
  'PRAGMA synchronous = FULL',
  'PRAGMA fullfsync = ON',
  'BEGIN EXCLUSIVE',
  'PRAGMA main.locking_mode = EXCLUSIVE',
  'CREATE TABLE IF NOT EXISTS varve (db TEXT, tbl TEXT, key TEXT, value TEXT NOT NULL, PRIMARY KEY (db, tbl, key))',
  'COMMIT',
];

/** Drivers have only SQLite's messages in common. */
const SQLITE_ERRORS = Object.entries({
  STORE_LOCKED: /database is locked|varve_lock already exists/,
  QUOTA_EXCEEDED: /disk is full/,
  STORE_CORRUPT: /disk image is malformed|not a database/,
});

/**
 * Escapes to printable ASCII and preserves prefixes and order. Drivers cut text at NUL, and replace lone surrogates.
 * @param {string} key
 */
const toSqliteKey = (key) =>
  key.replace(/[^!-}]/g, (unit) => (unit < '!' ? ' ' : '~') + unit.charCodeAt(0).toString(16).padStart(4, '0'));

/** @param {string} key */
const fromSqliteKey = (key) => key.replace(/[ ~](.{4})/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)));

/** @type {(db: string, run: (sql: string, params: string[]) => Promise<any[]>) => StoreTransaction} */
const sqliteTables = (db, run) => ({
  async get(table, key) {
    const [row] = await run('SELECT value FROM varve WHERE db = ? AND tbl = ? AND key = ?', [
      db,
      table,
      toSqliteKey(key),
    ]);
    return row && JSON.parse(row.value);
  },
  async scan(table, prefix, after, limit) {
    const rows = await run(
      `SELECT key, value FROM varve WHERE db = ? AND tbl = ? AND key ${after === undefined ? '>=' : '>'} ? AND key < ? ORDER BY key LIMIT ?`,
      [db, table, toSqliteKey(after ?? prefix), `${toSqliteKey(prefix)}\x7f`, String(limit)],
    );
    return rows.map(({ key, value }) => [fromSqliteKey(key), JSON.parse(value)]);
  },
  put: (table, key, value) =>
    run('REPLACE INTO varve VALUES (?, ?, ?, ?)', [db, table, toSqliteKey(key), JSON.stringify(value)]),
  delete: (table, key) => run('DELETE FROM varve WHERE db = ? AND tbl = ? AND key = ?', [db, table, toSqliteKey(key)]),
  clear: (table) => run('DELETE FROM varve WHERE db = ? AND tbl = ?', [db, table]),
});

/** All named databases of a store, in one table. The file is locked while any of them is open. */
class SqliteFile {
  #query;
  #queue = new TaskQueue();
  /** @type {Set<string>} */
  #open = new Set();
  #changesAtVacuum = -1;

  /** @param {SqliteQuery} query */
  constructor(query) {
    this.#query = query;
  }

  /** @type {(name: string) => Promise<StoreBackend>} */
  async connect(name) {
    await this.#queue.run(async () => {
      if (this.#open.has(name)) throw new VarveError('STORE_LOCKED', 'this store is already open');
      if (this.#open.size === 0) await this.#lock();
      this.#open.add(name);
    });
    return {
      transaction: (_mode, work) => this.#queue.run(() => this.#transaction(name, work)),
      scrub: () => this.#queue.run(() => this.#vacuum()),
      close: () =>
        this.#queue.run(async () => {
          if (this.#open.delete(name) && this.#open.size === 0) await this.#unlock();
        }),
    };
  }

  async #lock() {
    const probe = await this.#run('SELECT ? AS value', ['probe']);
    if (probe?.[0]?.value !== 'probe')
      throw invalid('query', 'query must bind the parameters, and return an array with an object per row');
    // The file lock does not exclude another store on this connection, and expo-sqlite shares connections.
    await this.#run('CREATE TEMP TABLE varve_lock (unused)');
    try {
      for (const sql of SQLITE_SETUP) await this.#run(sql);
    } catch (error) {
      await this.#rollBack();
      await this.#unlock().catch(() => {});
      throw error;
    }
  }

  async #unlock() {
    try {
      await this.#run('PRAGMA main.locking_mode = NORMAL');
      await this.#run('PRAGMA schema_version'); // SQLite releases the lock at the next read.
    } finally {
      await this.#run('DROP TABLE temp.varve_lock');
    }
  }

  /** @type {<T>(name: string, work: (tx: StoreTransaction) => Promise<T>) => Promise<T>} */
  async #transaction(name, work) {
    let last = Promise.resolve(await this.#run('BEGIN'));
    let hasEnded = false;
    const tx = sqliteTables(name, (sql, params) => {
      if (hasEnded) throw new VarveError('STORE_FAILED', 'the transaction has ended');
      // Nothing runs after a failure: SQLite may have rolled back, and would commit each further statement.
      last = last.then(() => this.#run(sql, params));
      last.catch(() => {});
      return last;
    });
    try {
      const result = await work(tx);
      hasEnded = true;
      await last;
      await this.#run('COMMIT');
      return result;
    } catch (error) {
      hasEnded = true;
      await last.catch(() => {});
      await this.#rollBack();
      throw error;
    }
  }

  /** secure_delete misses the copies that are left when SQLite moves records between pages. */
  async #vacuum() {
    const [{ changes }] = await this.#run('SELECT total_changes() AS changes');
    if (changes !== this.#changesAtVacuum) await this.#run('VACUUM');
    this.#changesAtVacuum = changes;
  }

  /** The statement fails if SQLite has already rolled back. */
  #rollBack() {
    return this.#run('ROLLBACK').catch(() => {});
  }

  /** @type {(sql: string, params?: string[]) => Promise<any[]>} */
  async #run(sql, params = []) {
    try {
      return await this.#query(sql, params);
    } catch (/** @type {any} */ error) {
      throw asVarveError(
        error,
        SQLITE_ERRORS.find(([, pattern]) => pattern.test(error?.message))?.[0] ?? 'STORE_FAILED',
        'SQLite',
      );
    }
  }
}

/** @param {SqliteQuery} query */
export function sqliteStore(query) {
  if (typeof query !== 'function')
    throw invalid('query', 'sqliteStore needs a function (sql, params) that returns the rows');
  const file = new SqliteFile(query);
  return customStore((name) => file.connect(name));
}

export { SqliteFile };
