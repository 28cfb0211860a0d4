// @ts-check
import { asVarveError, closedError, invalid } from '../errors.js';
import { KEY_ALGORITHM } from '../runtime.js';
import { HistoryFolds } from './history-folds.js';
import { StoredOutbox } from './stored-outbox.js';
import { StoredReducers } from './stored-reducers.js';
import { StoredReplica } from './stored-replica.js';
import { TABLES } from './tables.js';
/** @import { StoreBackend } from '../varve-local.js' */

/**
 * @typedef {StoreBackend & {settings?: Settings}} Backend
 * @typedef {object} Settings where a backend keeps the key pair, users and places, if not in the table `meta`
 * @property {(name: string) => Promise<any>} get
 * @property {(name: string, change: (value: any) => any) => Promise<any>} change
 * @typedef {{shared?: boolean, holdsOnlyJson?: boolean}} StoreTraits
 * @typedef {{jwk: any, privateKey: any}} KeyPair
 *
 * @typedef {object} User somebody who has a store of their own on this device
 * @property {string} slot names that store; '' is the one that the application gave
 * @property {string | undefined} [login] issuer and subject of their tokens
 * @property {string | undefined} [label] what the application calls them
 * @property {boolean} [isAmbiguous] the application has used that label with another login since this store was opened
 */

/** The next scrub waits this many times as long as the last one took. */
const SCRUB_DELAY_FACTOR = 20;
const MAX_SCRUB_DELAY_MS = 30_000;

/** One database of a device: an outbox, a replica and a key pair, over any transactional key-value backend. */
class Store extends StoredOutbox {
  #connect;
  #name;
  /** @type {Backend | undefined} */
  #backend;
  /** @type {any} */
  #scrubTimer;
  #scrubDelayMs = 0;
  /** @type {(error: unknown) => void} */
  onScrubError = () => {};
  replica = new StoredReplica(this);
  reducers = new StoredReducers(this);
  histories = new HistoryFolds(this);

  /**
   * @param {(name: string) => Backend | Promise<Backend>} connect
   * @param {StoreTraits} traits `shared` by tabs; `holdsOnlyJson`, and so no CryptoKey
   * @param {string} name of the database: empty, or parts that each begin with `~`
   */
  constructor(connect, { shared = false, holdsOnlyJson = true }, name = '') {
    super((mode, work) => this.transaction(mode, work));
    this.#connect = connect;
    this.#name = name;
    this.shared = shared;
    this.holdsOnlyJson = holdsOnlyJson;
    this.extractableKeys = holdsOnlyJson;
  }

  async open() {
    try {
      this.#backend = await this.#connect(this.#name);
    } catch (error) {
      throw asVarveError(error, 'STORE_FAILED', 'the store could not be opened');
    }
    await this.createBuffer().catch(async (error) => {
      await this.close();
      throw error;
    });
  }

  async close() {
    const backend = this.#backend;
    this.#backend = undefined;
    if (this.#scrubTimer) await this.scrub(backend);
    await backend?.close();
  }

  /** @type {StoreBackend['transaction']} */
  async transaction(mode, work) {
    if (this.#backend === undefined) throw closedError();
    return this.#backend.transaction(mode, work).catch((error) => {
      throw asVarveError(error, 'STORE_FAILED', 'the store failed');
    });
  }

  /** @param {Parameters<StoredOutbox['rotate']>[0]} rotation */
  async rotate(rotation) {
    const rotated = await super.rotate(rotation);
    // What a restored log lacks may have been erased, and no notice will say so.
    if (rotation.forgetStates) this.scrubSoon();
    return rotated;
  }

  /** Removes the traces of deleted records from the disk, in the background: that rewrites a file. */
  scrubSoon() {
    if (this.#backend?.scrub === undefined) return;
    this.#scrubTimer ??= setTimeout(() => this.scrub(), this.#scrubDelayMs);
    this.#scrubTimer.unref?.();
  }

  async scrub(backend = this.#backend) {
    clearTimeout(this.#scrubTimer);
    this.#scrubTimer = undefined;
    const start = Date.now();
    try {
      await backend?.scrub?.();
      this.#scrubDelayMs = Math.min(MAX_SCRUB_DELAY_MS, SCRUB_DELAY_FACTOR * (Date.now() - start));
    } catch (error) {
      this.#scrubDelayMs = MAX_SCRUB_DELAY_MS;
      this.scrubSoon();
      this.onScrubError(error);
    }
  }

  /**
   * The store of another user or log.
   * @param {string | number} name
   */
  other(name) {
    return new Store(this.#connect, this, `${this.#name}~${name}`);
  }

  /** Another connection to this database. */
  anew() {
    return new Store(this.#connect, this, this.#name);
  }

  /** Deletes the contents of this closed store. A list of other users stays, because it leads to their unsent events. */
  async erase() {
    await this.open();
    try {
      const others = (await this.users()).filter(({ slot }) => slot !== '');
      // The slot stays taken: a released tab that is suspended may still write here.
      const users = others.length === 0 ? undefined : [{ slot: '' }, ...others];
      const settings = this.#backend?.settings;
      await this.transaction('write', async (tx) => {
        for (const table of TABLES) tx.clear(table);
        if (users && !settings) tx.put('meta', 'users', users);
      });
      for (const name of ['keys', 'places', 'users'])
        await settings?.change(name, () => (name === 'users' ? users : undefined));
      await this.#backend?.scrub?.();
      if (!users) await this.#backend?.destroy?.();
    } finally {
      await this.close();
    }
  }

  /**
   * @param {SubtleCrypto} [subtle] absent if the application signs
   * @returns {Promise<KeyPair | null>}
   */
  async loadKeys(subtle) {
    const saved = await this.#setting('keys');
    if (!saved?.d || !subtle) return saved ?? null;
    return { jwk: saved, privateKey: await subtle.importKey('jwk', saved, KEY_ALGORITHM, false, ['sign']) };
  }

  /**
   * @param {KeyPair} keys
   * @param {SubtleCrypto} [subtle]
   */
  async saveKeys(keys, subtle) {
    const saved = subtle && this.extractableKeys ? await subtle.exportKey('jwk', keys.privateKey) : keys;
    return (await this.#changeSetting('keys', (first) => first ?? saved)) === saved ? keys : this.loadKeys(subtle);
  }

  async places() {
    return (await this.#setting('places')) ?? null;
  }

  /** @param {(places: any) => any} change */
  setPlaces(change) {
    return this.#changeSetting('places', (places) => change(places ?? null));
  }

  /** @returns {Promise<User[]>} */
  async users() {
    return (await this.#setting('users')) ?? [];
  }

  /** @param {(users: User[]) => User[]} change */
  setUsers(change) {
    return this.#changeSetting('users', (users) => change(users ?? []));
  }

  /** @type {Settings['get']} */
  #setting(name) {
    return this.#backend?.settings?.get(name) ?? this.transaction('read', (tx) => tx.get('meta', name));
  }

  /** @type {Settings['change']} */
  #changeSetting(name, change) {
    return (
      this.#backend?.settings?.change(name, change) ??
      this.transaction('write', async (tx) => {
        const before = await tx.get('meta', name);
        const value = change(before);
        // A full store must still open.
        if (JSON.stringify(value) !== JSON.stringify(before)) tx.put('meta', name, value);
        return value;
      })
    );
  }
}

/** @param {(name: string) => StoreBackend | Promise<StoreBackend>} connect */
export function customStore(connect) {
  if (typeof connect !== 'function') throw invalid('connect', 'customStore needs a function that opens a backend');
  return new Store(connect, {});
}

export { Store };
