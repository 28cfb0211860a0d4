import { fits, land, movable, RunTaker } from './buffer-model.js';
import { closedError, VarveError } from './errors.js';
import { uuid } from './identity.js';
import { changedIntent, intentRecord } from './intent-record.js';
import { lostNumbers } from './memory-store.js';

const asPromise = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

function storeError(error, name) {
  if (error instanceof VarveError) return error;
  if (error?.name === 'QuotaExceededError') {
    return new VarveError('QUOTA_EXCEEDED', 'the browser gives this site no more room: sync, or free some, then try again', { cause: error });
  }
  return new VarveError('STORE_FAILED', `the browser's database ${name} failed: ${error?.message ?? error}`, { cause: error });
}

const ENTRIES_READ = 100; // at a time: one may have some MiB
const KEYS_AT_ONCE = 250; // of a cached state: the page runs between two such slices

/** What a transaction fails with when its connection has ended: differently in each browser. */
const CONNECTION_ENDED = new Set(['InvalidStateError', 'AbortError', 'UnknownError']);

/**
 * A frozen page cannot finish a transaction, which then blocks all other tabs until Chromium ends it after a minute. So a
 * page aborts its transactions when it freezes, and starts none until it resumes: it still receives other tabs' messages.
 */
const freezing = {
  transactions: new Set(), // open in this page
  count: 0,
  resumed: null, // a promise while the page is frozen
};

function onFreeze() {
  suspendTransactions(globalThis.document, 'resume');
}

/**
 * WebKit has no `freeze` event: it suspends a page for the back/forward cache right after `pagehide`, and an open
 * transaction then blocks the next page indefinitely. Browsers with that event may go on writing until it fires.
 */
function onPageHide({ persisted }) {
  if (persisted && !('onfreeze' in globalThis.document)) suspendTransactions(globalThis, 'pageshow');
}

function suspendTransactions(target, resumeEvent) {
  freezing.count++;
  freezing.resumed = new Promise((resolve) => target.addEventListener(resumeEvent, resolve, { once: true })).then(() => (freezing.resumed = null));
  for (const tx of freezing.transactions) {
    try {
      tx.abort();
    } catch {
      // It is ending already, and needs the page no more.
    }
  }
}

/**
 * The browser's store, shared by its tabs. A number and its event are stored in one transaction, so that tabs that
 * append at the same time never take the same number.
 */
class IndexedDbStore {
  #name;
  #db = null; // null: the browser closed it
  #connecting = null;
  #lost = null;
  shared = true;
  extractableKeys = false;

  constructor(name) {
    this.#name = name;
  }

  async open() {
    globalThis.document?.addEventListener('freeze', onFreeze);
    globalThis.addEventListener?.('pagehide', onPageHide, { capture: true });
    this.#db = await this.#connect((db) => {
      db.createObjectStore('meta');
      // landedSource is set on landed entries only: so the index has only those.
      db.createObjectStore('entries', { keyPath: 'seq' }).createIndex('landedSource', 'landedSource');
      db.createObjectStore('sources', { keyPath: 'source' });
      db.createObjectStore('latest', { keyPath: ['source', 'key'] });
      db.createObjectStore('folds', { keyPath: ['source', 'name'] });
    });
    const newId = await uuid();
    await this.#write(['meta'], async (tx) => {
      const meta = tx.objectStore('meta');
      if ((await asPromise(meta.get('buffer'))) === undefined) meta.put({ bufferId: newId, nextSeq: 1, logIdentity: null, sent: 0 }, 'buffer');
    });
  }

  /** A connection. Where there is no database yet, `create` makes its tables. */
  async #connect(create) {
    try {
      const request = globalThis.indexedDB.open(this.#name, 1);
      request.onupgradeneeded = () => create(request.result);
      const db = await asPromise(request);
      db.onversionchange = ({ newVersion }) =>
        this.#lose(newVersion === null ? 'it was deleted: reload the page' : 'another version of the page needs it: reload this one');
      db.onclose = () => this.#letGo(db);
      return db;
    } catch (error) {
      throw storeError(error, this.#name);
    }
  }

  /** Browsers close a connection when their storage process ends, or a page slept for long: the next use opens another. */
  #letGo(db) {
    db.close();
    if (this.#db === db) this.#db = null;
  }

  /** A new connection to the database that was open before: one that is gone is not begun anew behind the page's back. */
  async #reconnect() {
    this.#connecting ??= this.#connect(() => this.#lose('it was deleted: reload the page'))
      .then((db) => {
        if (this.#lost !== null) db.close();
        else this.#db = db;
      })
      .finally(() => (this.#connecting = null));
    await this.#connecting.catch((error) => {
      throw this.#lost ?? error;
    });
  }

  #lose(why) {
    this.#lost ??= new VarveError('STORE_LOST', `the browser's database ${this.#name} cannot be used any more: ${why}`);
    this.#db?.close();
  }

  async close() {
    this.#lost ??= closedError();
    this.#db?.close();
  }

  /**
   * Runs `work` in a transaction; resolves with its result only once the transaction is complete. Once more on a new
   * connection if the old one ended before that: then nothing of it was stored. Also again after a freeze aborted it.
   */
  async #transact(stores, mode, durability, work) {
    for (let again = true; ; ) {
      if (this.#lost !== null) throw this.#lost;
      if (this.#db === null) await this.#reconnect();
      if (freezing.resumed !== null) {
        await freezing.resumed;
        continue;
      }
      const db = this.#db;
      const freezes = freezing.count;
      try {
        return await this.#attempt(db, stores, mode, durability, work);
      } catch (error) {
        if (this.#lost !== null) throw this.#lost;
        if (freezing.count !== freezes) continue;
        if (!again || !CONNECTION_ENDED.has(error?.name)) throw storeError(error, this.#name);
        again = false;
        this.#letGo(db);
      }
    }
  }

  #attempt(db, stores, mode, durability, work) {
    const tx = db.transaction(stores, mode, { durability });
    freezing.transactions.add(tx);
    return new Promise((resolve, reject) => {
      let result;
      let failure = null;
      tx.oncomplete = () => resolve(result);
      tx.onabort = () => reject(failure ?? tx.error);
      work(tx).then(
        (value) => (result = value),
        (error) => {
          failure = error;
          try {
            tx.abort();
          } catch {
            reject(error); // it had ended already
          }
        },
      );
    }).finally(() => freezing.transactions.delete(tx));
  }

  #read = (stores, work) => this.#transact(stores, 'readonly', 'default', work);
  /** On the disk before it resolves. */
  #write = (stores, work) => this.#transact(stores, 'readwrite', 'strict', work);
  /** What can be had again from the log. */
  #cache = (stores, work) => this.#transact(stores, 'readwrite', 'relaxed', work);

  async loadKeys() {
    return (await this.#read(['meta'], (tx) => asPromise(tx.objectStore('meta').get('keys')))) ?? null;
  }

  async saveKeys(keys) {
    return this.#write(['meta'], async (tx) => {
      const meta = tx.objectStore('meta');
      const first = await asPromise(meta.get('keys'));
      if (first !== undefined) return first;
      meta.put(keys, 'keys');
      return keys;
    });
  }

  async places() {
    return (await this.#read(['meta'], (tx) => asPromise(tx.objectStore('meta').get('places')))) ?? null;
  }

  async setPlaces(change) {
    return this.#changeMeta('places', null, change);
  }

  async users() {
    return (await this.#read(['meta'], (tx) => asPromise(tx.objectStore('meta').get('users')))) ?? [];
  }

  async setUsers(change) {
    return this.#changeMeta('users', [], change);
  }

  #changeMeta(key, none, change) {
    return this.#write(['meta'], async (tx) => {
      const meta = tx.objectStore('meta');
      const value = change((await asPromise(meta.get(key))) ?? none);
      meta.put(value, key);
      return value;
    });
  }

  other(number) {
    return new IndexedDbStore(`${this.#name}~${number}`);
  }

  anew() {
    return new IndexedDbStore(this.#name);
  }

  async erase() {
    try {
      await asPromise(globalThis.indexedDB.deleteDatabase(this.#name));
    } catch (error) {
      throw storeError(error, this.#name);
    }
  }

  async load() {
    return this.#read(['meta', 'entries'], async (tx) => {
      const [buffer, entries, intents] = await Promise.all([
        asPromise(tx.objectStore('meta').get('buffer')),
        asPromise(tx.objectStore('entries').getAll()),
        // In `meta`: a new table would need a new version of the database, which pages of earlier releases cannot open.
        asPromise(tx.objectStore('meta').getAll(this.#keysOf('intent'))),
      ]);
      return { ...buffer, entries, intents };
    });
  }

  async append(items) {
    return this.#write(['meta', 'entries'], async (tx) => {
      const meta = tx.objectStore('meta');
      const buffer = await asPromise(meta.get('buffer'));
      const entries = items.map((item, i) => ({ ...item, seq: buffer.nextSeq + i, bufferId: buffer.bufferId, state: 'pending' }));
      meta.put({ ...buffer, nextSeq: buffer.nextSeq + items.length }, 'buffer');
      for (const entry of entries) tx.objectStore('entries').add(entry);
      for (const entry of entries) if (entry.intent) meta.put(intentRecord(entry), ['intent', entry.intent.id]);
      return entries;
    });
  }

  async unsent(limits) {
    return this.#read(['meta', 'entries'], async (tx) => {
      const { bufferId, nextSeq } = await asPromise(tx.objectStore('meta').get('buffer'));
      const taker = new RunTaker(limits);
      await this.#eachEntry(tx, 1, Infinity, (entry) => taker.offer(entry));
      return { bufferId, nextSeq, run: taker.run, foreign: taker.foreign };
    });
  }

  /** Entries in order until `visit` returns false. In pages, as a cursor takes its time for each entry. */
  async #eachEntry(tx, from, to, visit) {
    const entries = tx.objectStore('entries');
    for (let next = from; next <= to; ) {
      const page = await asPromise(entries.getAll(IDBKeyRange.bound(next, to), ENTRIES_READ));
      for (const entry of page) if (visit(entry, entries) === false) return;
      if (page.length < ENTRIES_READ) return;
      next = page.at(-1).seq + 1;
    }
  }

  /** Runs `work` unless the buffer was replaced meanwhile. */
  #inBuffer(bufferId, transact, work) {
    return transact(['meta', 'entries'], async (tx) => {
      const buffer = await asPromise(tx.objectStore('meta').get('buffer'));
      return buffer.bufferId === bufferId ? work(tx, buffer) : null;
    });
  }

  async sending(bufferId, seq) {
    return this.#cache(['meta'], async (tx) => {
      const meta = tx.objectStore('meta');
      const buffer = await asPromise(meta.get('buffer'));
      const before = buffer.sent ?? buffer.nextSeq - 1;
      if (buffer.bufferId === bufferId) meta.put({ ...buffer, sent: Math.max(seq, before) }, 'buffer');
      return before;
    });
  }

  async landed(bufferId, through, positions, head) {
    const known = new Map(positions);
    await this.#inBuffer(bufferId, this.#cache, (tx) =>
      this.#eachEntry(tx, 1, through, (entry, entries) => {
        if (entry.state === 'void') return void entries.delete(entry.seq);
        if ((entry.state === 'landed' && entry.exact) || entry.voidedAt !== undefined) return;
        land(entry, known, head);
        entries.put(entry.state === 'landed' ? { ...entry, landedSource: entry.source } : entry);
      }),
    );
  }

  async unland(bufferId, from) {
    const done = await this.#inBuffer(bufferId, this.#write, async (tx, { nextSeq }) => {
      const held = await asPromise(tx.objectStore('entries').count(IDBKeyRange.lowerBound(from)));
      if (held !== nextSeq - from) return false;
      await this.#eachEntry(tx, from, Infinity, (entry, entries) => {
        const { position, exact, landedSource, seenAt, voidedAt, ...rest } = entry;
        if (entry.state === 'landed') entries.put({ ...rest, state: 'pending' });
        else if (voidedAt !== undefined) entries.put(rest);
      });
      return true;
    });
    return done ?? false;
  }

  async reject(bufferId, seq, problem) {
    await this.#inBuffer(bufferId, this.#write, async (tx) => {
      const entries = tx.objectStore('entries');
      const entry = await asPromise(entries.get(seq));
      if (entry?.state !== 'pending') return;
      entries.put(entry.intent ? { ...entry, state: 'void' } : { ...entry, state: 'rejected', problem });
      if (entry.intent) await this.#changeIntents(tx, [[entry.intent.id, { state: 'refused', problem }]]);
    });
  }

  async changeIntents(changes) {
    await this.#cache(['meta'], (tx) => this.#changeIntents(tx, changes));
  }

  async #changeIntents(tx, changes) {
    const meta = tx.objectStore('meta');
    for (const [id, fields] of changes) {
      const record = await asPromise(meta.get(['intent', id]));
      if (record === undefined) continue;
      if (fields === null) meta.delete(['intent', id]);
      else meta.put(changedIntent(record, fields), ['intent', id]);
    }
  }

  async discard(seq) {
    return this.#write(['entries'], async (tx) => {
      const entries = tx.objectStore('entries');
      const entry = await asPromise(entries.get(seq));
      if (entry?.state !== 'rejected') return false;
      this.#void(entries, entry);
      return true;
    });
  }

  #void(entries, entry) {
    if (entry.voidedAt === undefined) entries.put({ ...entry, state: 'void' });
    else entries.delete(entry.seq);
  }

  async again() {
    await this.#write(['meta', 'entries'], async (tx) => {
      const [meta, entries] = [tx.objectStore('meta'), tx.objectStore('entries')];
      const buffer = await asPromise(meta.get('buffer'));
      let { nextSeq } = buffer;
      for (const entry of await asPromise(entries.getAll())) {
        if (entry.state !== 'rejected') continue;
        const { problem, voidedAt, seenAt, ...rest } = entry;
        this.#void(entries, entry);
        entries.add({ ...rest, seq: nextSeq++, state: 'pending' });
      }
      meta.put({ ...buffer, nextSeq }, 'buffer');
    });
  }

  async setLogIdentity(logIdentity) {
    await this.#write(['meta'], async (tx) => {
      const meta = tx.objectStore('meta');
      meta.put({ ...(await asPromise(meta.get('buffer'))), logIdentity }, 'buffer');
    });
  }

  async rotate({ bufferId, landedThrough, logIdentity, forgetStates }) {
    const newId = await uuid();
    return this.#write(['meta', 'entries', 'sources', 'latest', 'folds'], async (tx) => {
      const meta = tx.objectStore('meta');
      const entries = tx.objectStore('entries');
      const buffer = await asPromise(meta.get('buffer'));
      if (buffer.bufferId !== bufferId) return null;
      const all = await asPromise(entries.getAll());
      const lost = lostNumbers(new Map(all.map((e) => [e.seq, e])), buffer.nextSeq, landedThrough);
      const moved = movable(all, landedThrough);
      entries.clear();
      moved.forEach(({ landedSource, ...entry }, i) => entries.put({ ...entry, seq: i + 1, bufferId: newId }));
      meta.put({ bufferId: newId, nextSeq: moved.length + 1, logIdentity, sent: 0 }, 'buffer');
      if (forgetStates) for (const name of ['sources', 'latest', 'folds']) tx.objectStore(name).clear();
      return { bufferId: newId, moved: moved.length, lost };
    });
  }

  #keysOf = (source) => IDBKeyRange.bound([source], [source, []]);

  async #latestOf(tx, source, keys = this.#keysOf(source)) {
    const records = [];
    for (let range = keys; ; ) {
      const slice = await asPromise(tx.objectStore('latest').getAll(range, KEYS_AT_ONCE));
      records.push(...slice);
      if (slice.length < KEYS_AT_ONCE) return records;
      range = IDBKeyRange.bound([source, slice.at(-1).key], keys.upper, true, keys.upperOpen);
    }
  }

  async loadSource(source, covers = (of) => of === source) {
    return this.#read(['sources', 'latest', 'entries'], async (tx) => {
      const [cached, records, entries] = await Promise.all([
        asPromise(tx.objectStore('sources').get(source)),
        this.#latestOf(tx, source),
        asPromise(tx.objectStore('entries').getAll()),
      ]);
      return {
        latest: cached === undefined ? null : { ...cached, events: records.map((r) => r.event) },
        entries: entries.filter((e) => covers(e.source)),
      };
    });
  }

  async loadFromLists(source, wanted) {
    // NUL starts the id of a list, and ends the source in each of its keys.
    return this.#read(['sources', 'latest'], async (tx) => {
      const lists = await asPromise(tx.objectStore('sources').getAll(IDBKeyRange.bound('\0', '\x01', false, true)));
      return Promise.all(lists.filter(({ source: id }) => wanted(id)).map(async ({ source: id, logIdentity, position }) => {
        const records = await this.#latestOf(tx, id, IDBKeyRange.bound([id, `${source}\0`], [id, `${source}\x01`], false, true));
        return { logIdentity, position, events: records.map((record) => record.event.event) };
      }));
    });
  }

  async saveLatest(source, change) {
    return this.#cache(['meta', 'sources', 'latest', 'entries'], async (tx) => {
      const sources = tx.objectStore('sources');
      const latest = tx.objectStore('latest');
      const { logIdentity } = await asPromise(tx.objectStore('meta').get('buffer'));
      const fit = fits(await asPromise(sources.get(source)), logIdentity, change);
      if (fit !== 'apply') return fit;
      sources.put({ source, logIdentity, position: change.to });
      if (change.full) latest.delete(this.#keysOf(source));
      let requests = 0;
      for (const event of change.set) {
        const request = latest.put({ source, key: event.key, event });
        if (++requests % KEYS_AT_ONCE === 0) await asPromise(request);
      }
      for (const key of change.del) {
        const request = latest.delete([source, key]);
        if (++requests % KEYS_AT_ONCE === 0) await asPromise(request);
      }
      await this.#dropLanded(tx, source, change.to);
      await this.#markSeen(tx, change.own);
      return fit;
    });
  }

  async #markSeen(tx, own) {
    if (own === undefined || own.seen.length === 0) return;
    const entries = tx.objectStore('entries');
    for (const [seq, seenAt] of own.seen) {
      const entry = await asPromise(entries.get(seq));
      if (entry?.bufferId === own.bufferId) entries.put({ ...entry, seenAt });
    }
  }

  async #dropLanded(tx, source, position) {
    const entries = tx.objectStore('entries');
    const landed = await asPromise(entries.index('landedSource').getAll(source));
    const dropped = landed.filter((entry) => entry.position <= position);
    for (const { seq } of dropped) entries.delete(seq);
    return landed.length - dropped.length;
  }

  async loadFold(source, name) {
    return (await this.#read(['folds'], (tx) => asPromise(tx.objectStore('folds').get([source, name])))) ?? null;
  }

  async saveFold(source, name, { own, ...record }) {
    await this.#cache(['meta', 'folds', 'entries'], async (tx) => {
      const { logIdentity } = await asPromise(tx.objectStore('meta').get('buffer'));
      if (record.logIdentity !== logIdentity) return;
      tx.objectStore('folds').put({ ...record, source, name });
      await this.#markSeen(tx, own);
    });
  }

  async dropLanded(source, position) {
    return this.#cache(['sources', 'entries'], async (tx) => {
      const cached = await asPromise(tx.objectStore('sources').get(source));
      // A cached state that is older still needs them on top when it is shown offline.
      return this.#dropLanded(tx, source, cached === undefined ? position : Math.min(position, cached.position));
    });
  }

  async forgetSource(source) {
    await this.#cache(['sources', 'latest', 'folds'], async (tx) => {
      tx.objectStore('sources').delete(source);
      tx.objectStore('latest').delete(this.#keysOf(source));
      tx.objectStore('folds').delete(IDBKeyRange.bound([source], [source, []]));
    });
  }
}

/** The browser's durable store of that name: what openVarve uses when it is given no other. */
export function indexedDbStore(name = 'default') {
  return new IndexedDbStore(`varve:${name}`);
}
