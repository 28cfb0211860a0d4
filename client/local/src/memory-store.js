import { BufferModel, fits, movable, RunTaker } from './buffer-model.js';
import { closedError } from './errors.js';
import { uuid } from './identity.js';

/** Keeps everything in memory: for tests, and for scripts that may lose what was not sent. */
class MemoryStore {
  model = new BufferModel();
  keys = null;
  closed = false;
  shared = false;
  extractableKeys = false;
  #places = null;
  #users = [];
  #others = new Map();

  async places() {
    return this.#places;
  }

  async setPlaces(change) {
    return (this.#places = change(this.#places));
  }

  async users() {
    return this.#users;
  }

  async setUsers(change) {
    return (this.#users = change(this.#users));
  }

  other(number) {
    if (!this.#others.has(number)) this.#others.set(number, new MemoryStore());
    return this.#others.get(number);
  }

  /** The same store, to be opened once more. */
  anew() {
    return this;
  }

  /** Deletes everything, once it is closed. */
  async erase() {
    this.model = new BufferModel();
    this.keys = null;
    this.#places = null;
    this.#users = [];
    // Those with names are other users'.
    for (const key of this.#others.keys()) if (typeof key === 'number') this.#others.delete(key);
  }

  async open() {
    this.closed = false;
    if (this.model.bufferId === null) await this.commit([['buffer', await uuid(), 1, null], ['sent', 0]]);
  }

  async close() {
    this.closed = true;
  }

  /** Applies ops; resolves once they are as durable as this store makes them. */
  async commit(ops) {
    if (this.closed) throw closedError();
    for (const op of ops) this.model.apply(op);
  }

  async loadKeys() {
    return this.keys;
  }

  async saveKeys(keys) {
    return (this.keys ??= keys);
  }

  async load() {
    const { bufferId, nextSeq, logIdentity, entries, intents } = this.model;
    return { bufferId, nextSeq, logIdentity, entries: [...entries.values()].map((entry) => ({ ...entry })), intents: [...intents.values()] };
  }

  async append(items) {
    const first = this.model.nextSeq;
    const { bufferId } = this.model;
    await this.commit(items.map(({ source, body, gateways, intent }) => (intent ? ['intend', source, body, gateways ?? null, intent] : ['add', source, body, ...(gateways ? [gateways] : [])])));
    return items.map((item, i) => ({ ...item, seq: first + i, bufferId, state: 'pending' }));
  }

  async unsent(limits) {
    const taker = new RunTaker(limits);
    for (const entry of this.model.entries.values()) {
      if (!taker.offer({ ...entry })) break;
    }
    return { bufferId: this.model.bufferId, nextSeq: this.model.nextSeq, run: taker.run, foreign: taker.foreign };
  }

  /** Numbers up to one are about to be sent. Resolves to the highest that may have been sent before. */
  async sending(bufferId, seq) {
    const before = this.model.sent ?? this.model.nextSeq - 1;
    if (bufferId === this.model.bufferId && (seq > before || this.model.sent === null)) await this.commit([['sent', Math.max(seq, before)]]);
    return before;
  }

  async landed(bufferId, through, positions, head) {
    if (bufferId === this.model.bufferId) await this.commit([['land', through, positions, head]]);
  }

  async unland(bufferId, from) {
    if (bufferId !== this.model.bufferId) return false;
    for (let seq = from; seq < this.model.nextSeq; seq++) {
      if (!this.model.entries.has(seq)) return false;
    }
    await this.commit([['unland', from]]);
    return true;
  }

  async reject(bufferId, seq, problem) {
    const entry = this.model.entries.get(seq);
    if (bufferId !== this.model.bufferId || entry?.state !== 'pending') return;
    await this.commit(entry.intent ? [['void', seq], ['intents', [[entry.intent.id, { state: 'refused', problem }]]]] : [['reject', seq, problem]]);
  }

  async changeIntents(changes) {
    const known = changes.filter(([id]) => this.model.intents.has(id));
    if (known.length > 0) await this.commit([['intents', known]]);
  }

  async discard(seq) {
    if (this.model.entries.get(seq)?.state !== 'rejected') return false;
    await this.commit([['void', seq]]);
    return true;
  }

  async again() {
    await this.commit([['again']]);
  }

  async setLogIdentity(logIdentity) {
    await this.commit([['identity', logIdentity]]);
  }

  async rotate({ bufferId, landedThrough, logIdentity, forgetStates }) {
    const newId = await uuid();
    if (bufferId !== this.model.bufferId) return null;
    const lost = lostNumbers(this.model.entries, this.model.nextSeq, landedThrough);
    const moved = movable(this.model.entries.values(), landedThrough).length;
    await this.commit([['rotate', newId, landedThrough, logIdentity, forgetStates]]);
    return { bufferId: newId, moved, lost };
  }

  async loadSource(source, covers = (of) => of === source) {
    const cached = this.model.latest.get(source);
    return {
      latest: cached === undefined ? null : { ...cached, events: [...cached.events.values()] },
      entries: [...this.model.entries.values()].filter((e) => covers(e.source)).map((e) => ({ ...e })),
    };
  }

  /** One source's part of each cached list whose id is `wanted`. */
  async loadFromLists(source, wanted) {
    return [...this.model.latest].filter(([id]) => wanted(id)).map(([, { logIdentity, position, events }]) => (
      { logIdentity, position, events: [...events.values()].map(({ event }) => event).filter((event) => event.source === source) }
    ));
  }

  async saveLatest(source, change) {
    const fit = fits(this.model.latest.get(source), this.model.logIdentity, change);
    const { own, ...rest } = change;
    if (fit === 'apply') await this.commit([['latest', source, rest], ...(own?.seen.length > 0 ? [['seen', own]] : [])]);
    return fit;
  }

  async loadFold(source, name) {
    const record = this.model.folds.get(source)?.get(name);
    return record === undefined ? null : structuredClone(record);
  }

  async saveFold(source, name, { own, ...record }) {
    if (record.logIdentity !== this.model.logIdentity) return;
    await this.commit([['fold', source, name, structuredClone(record)], ...(own?.seen.length > 0 ? [['seen', own]] : [])]);
  }

  /** Resolves with how many landed events of the source are still held. */
  async dropLanded(source, position) {
    const cached = this.model.latest.get(source);
    // A cached state that is older still needs them on top when it is shown offline.
    const through = cached === undefined ? position : Math.min(position, cached.position);
    const landed = [...this.model.entries.values()].filter((entry) => entry.source === source && entry.state === 'landed');
    const left = landed.filter((entry) => entry.position > through).length;
    if (left < landed.length) await this.commit([['dropLanded', source, through]]);
    return left;
  }

  async forgetSource(source) {
    await this.commit([['forget', source]]);
  }
}

/** Numbers above `landedThrough` that were given out and are not held any more: [first, last] or null. */
function lostNumbers(entries, nextSeq, landedThrough) {
  let [first, last] = [0, 0];
  for (let seq = landedThrough + 1; seq < nextSeq; seq++) {
    if (entries.has(seq)) continue;
    if (first === 0) first = seq;
    last = seq;
  }
  return first === 0 ? null : [first, last];
}

/** A store that keeps everything in memory: what was not sent is gone when the process ends. */
export function memoryStore() {
  return new MemoryStore();
}

export { MemoryStore, lostNumbers };
