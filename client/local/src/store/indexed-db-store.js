// @ts-check
import { closedError, VarveError } from '../errors.js';
import { uuid } from '../runtime.js';
import { withTimeout } from '../waiting.js';
import { becomesUnused, markInUse } from './database-use.js';
import { createObjectStores, IndexedDbTables, OBJECT_STORES, resultOf } from './indexed-db-tables.js';
import { Store } from './store.js';
/** @import { StoreBackend, StoreTransaction } from '../varve-local.js' */

/** How browsers report that a transaction's connection has ended. */
const CONNECTION_ENDED = new Set(['InvalidStateError', 'AbortError', 'UnknownError']);

const OPEN_TIMEOUT_MS = 15_000;
const DELETE_TIMEOUT_MS = 3_000;
/** Chromium aborts a transaction that blocks others after a minute. */
const LOCK_TIMEOUT_MS = 90_000;

/** @param {IDBTransaction} tx */
function abortTransaction(tx) {
  try {
    tx.abort();
    return true;
  } catch {
    return false; // it is committing, or has ended
  }
}

/**
 * A connection to the database that all tabs share. A suspended page's transaction would block the other tabs, and its
 * connection a sign-out. So a page gives up both before it is suspended, and retries when it resumes.
 */
class IndexedDbBackend {
  #name;
  /** @type {IDBDatabase | undefined} */
  #db;
  /** @type {Promise<void> | undefined} */
  #connecting;
  /** @type {string | undefined} changes with a sign-out, so that no tab writes into the next user's database */
  #instance;
  /** @type {VarveError | undefined} */
  #lost;
  /** @type {Map<IDBTransaction, () => void>} with what to call once it is aborted */
  #transactions = new Map();
  #suspensions = 0;
  /** @type {Promise<unknown> | undefined} while the page is suspended */
  #resumed;
  #closed = new AbortController();
  #unused = new AbortController();

  /** @param {string} name */
  constructor(name) {
    this.#name = name;
    const { signal } = this.#closed;
    markInUse(name, this.#unused.signal);
    globalThis.document?.addEventListener('freeze', () => this.#suspend(document, 'resume'), { signal });
    // WebKit has no `freeze` event: it suspends a page for the back/forward cache right after `pagehide`.
    globalThis.addEventListener?.(
      'pagehide',
      ({ persisted }) => persisted && !('onfreeze' in document) && this.#suspend(globalThis, 'pageshow'),
      { capture: true, signal },
    );
  }

  /** @type {(target: EventTarget, resumeEvent: string) => void} */
  #suspend(target, resumeEvent) {
    this.#suspensions++;
    this.#resumed = new Promise((resolve) => target.addEventListener(resumeEvent, resolve, { once: true })).then(
      () => (this.#resumed = undefined),
    );
    // Once the connection is closed, WebKit may not report how its transactions ended.
    const aborted = [...this.#transactions].filter(([tx]) => abortTransaction(tx));
    for (const [, onAborted] of aborted) onAborted();
    if (aborted.length === this.#transactions.size) this.#disconnect();
  }

  async #connect() {
    const request = globalThis.indexedDB.open(this.#name, 1);
    request.onupgradeneeded = () => {
      const tx = /** @type {IDBTransaction} */ (request.transaction);
      if (this.#resumed) return tx.abort();
      this.#transactions.set(tx, () => {});
      tx.oncomplete = tx.onabort = () => this.#transactions.delete(tx);
      if (this.#instance === undefined) return createObjectStores(request.result);
      this.#lose('it was deleted: reload the page');
      tx.abort();
    };
    const opening = resultOf(request);
    /** @type {IDBDatabase | undefined} */
    const db = await withTimeout(opening, OPEN_TIMEOUT_MS);
    if (db === undefined) {
      opening.then(
        (late) => late.close(),
        () => {},
      );
      throw this.#lockedError();
    }
    if (this.#lost || this.#resumed) return db.close();
    db.onversionchange = ({ newVersion }) =>
      this.#lose(
        newVersion === null
          ? 'it was deleted: reload the page'
          : 'another version of the page needs it: reload this one',
      );
    db.onclose = () => this.#disconnect(db);
    this.#db = db;
  }

  #disconnect(db = this.#db) {
    db?.close();
    if (this.#db === db) this.#db = undefined;
  }

  /** @param {string} why */
  #lose(why) {
    this.#unused.abort();
    this.#disconnect();
    return (this.#lost ??= new VarveError(
      'STORE_LOST',
      `the browser's database ${this.#name} cannot be used any more: ${why}`,
    ));
  }

  #lockedError() {
    return new VarveError(
      'STORE_LOCKED',
      `another tab blocks the browser's database ${this.#name}: close this site's other tabs`,
    );
  }

  async close() {
    this.#lost ??= closedError();
    this.#closed.abort();
    this.#unused.abort();
    this.#disconnect();
  }

  /**
   * The tables are empty by now, so the database may stay. A tab that shows a dialog, or froze during a transaction, cannot
   * close its connection, and a deletion that waits for it blocks every later open.
   */
  async destroy() {
    this.#unused.abort();
    const mayDelete = (await becomesUnused(this.#name)) && (await this.#isStillEmpty());
    await this.close();
    if (mayDelete) await withTimeout(resultOf(globalThis.indexedDB.deleteDatabase(this.#name)), DELETE_TIMEOUT_MS);
  }

  /** The next user may have opened the emptied database, written to it and closed it. False if that cannot be checked. */
  #isStillEmpty() {
    this.#instance = undefined;
    return this.transaction('write', async (tx) => (await tx.get('meta', 'instance')) === undefined).catch(() => false);
  }

  /**
   * Retries after a suspension, and once on a new connection: in both cases nothing was stored.
   * @type {StoreBackend['transaction']}
   */
  async transaction(mode, work) {
    for (let hasReconnected = false; ;) {
      const [db, suspensions] = [this.#db, this.#suspensions];
      try {
        if (this.#lost) throw this.#lost;
        if (db && !this.#resumed) return await this.#attempt(db, mode, work);
        await (this.#resumed ?? (this.#connecting ??= this.#connect().finally(() => (this.#connecting = undefined))));
      } catch (/** @type {any} */ error) {
        if (this.#lost) throw this.#lost;
        if (this.#suspensions !== suspensions) continue;
        if (error?.name === 'QuotaExceededError')
          throw new VarveError(
            'QUOTA_EXCEEDED',
            "this site's storage quota is used up: sync, or free some space, then try again",
            { cause: error },
          );
        if (hasReconnected || !CONNECTION_ENDED.has(error?.name)) throw error;
        hasReconnected = true;
        this.#disconnect(db);
      }
    }
  }

  /** @type {(db: IDBDatabase, mode: string, work: (tx: StoreTransaction) => Promise<unknown>) => Promise<any>} */
  #attempt(db, mode, work) {
    const tx = db.transaction(OBJECT_STORES, mode === 'read' ? 'readonly' : 'readwrite', {
      durability: mode === 'write' ? 'strict' : 'relaxed',
    });
    const tables = new IndexedDbTables(tx);
    return new Promise((resolve, reject) => {
      this.#transactions.set(tx, reject);
      const working = Promise.all([this.#checkInstance(tables), work(tables)]);
      tx.oncomplete = () =>
        resolve(
          working.then(([instance, result]) => {
            this.#instance = instance;
            return result;
          }),
        );
      tx.onabort = () => reject(tx.error);
      working.catch((error) => abortTransaction(tx) && reject(error));
    }).finally(() => this.#transactions.delete(tx));
  }

  /** @param {StoreTransaction} tables */
  async #checkInstance(tables) {
    const read = await withTimeout(
      tables.get('meta', 'instance').then((instance) => ({ instance })),
      LOCK_TIMEOUT_MS,
    );
    if (read === undefined) throw this.#lockedError();
    if (this.#instance !== undefined && read.instance !== this.#instance)
      throw this.#lose('it was deleted: reload the page');
    if (read.instance === undefined) tables.put('meta', 'instance', (read.instance = uuid()));
    return read.instance;
  }
}

export function indexedDbStore(name = 'default') {
  return new Store((suffix) => new IndexedDbBackend(`varve:${name}${suffix}`), {
    shared: true,
    holdsOnlyJson: false,
  });
}
