import { VarveError } from './errors.js';
import { parseEvents, seenEvent } from './numbers.js';

/**
 * Whether an event of the log is this buffered one. Its origin alone does not say so: a copy of the store may have used
 * the number for another. Where the comparison errs, the push's answer tells.
 */
function sameEvent(body, event) {
  const fields = ['source', 'type', 'key', 'tombstone', event.dataBase64 === undefined ? 'data' : 'dataBase64'];
  return fields.every((field) => JSON.stringify(body[field]) === JSON.stringify(event[field]));
}

/** A buffered event as an application sees it: with its number, and what still has to happen to it. */
function ownEvent(entry, clientId) {
  const event = { ...parseEvents(entry.body), clientId, bufferId: entry.bufferId, clientSeq: entry.seq };
  if (entry.state === 'pending') event.pending = true;
  else if (entry.state === 'rejected') Object.assign(event, { rejected: true, rejectedAt: entry.voidedAt });
  else if (entry.exact) event.position = entry.position;
  return Object.freeze(seenEvent(event));
}

/** Whether the log has something newer than a rejected event, which is shown only until then. */
function isReplaced(own, base) {
  if (!own.rejected || base === undefined) return false;
  return base.position > own.rejectedAt || (base.bufferId === own.bufferId && base.clientSeq > own.clientSeq);
}

/** Keys to events, gone through in the order of the keys: the same on every client, whatever came first. */
class KeyOrderedMap extends Map {
  #keys = null; // sorted; null once a key came or went

  set(key, value) {
    if (!this.has(key)) this.#keys = null;
    return super.set(key, value);
  }

  delete(key) {
    const was = super.delete(key);
    if (was) this.#keys = null;
    return was;
  }

  *entries() {
    this.#keys ??= [...super.keys()].sort();
    for (const key of this.#keys) if (this.has(key)) yield [key, this.get(key)];
  }

  *keys() {
    for (const [key] of this.entries()) yield key;
  }

  *values() {
    for (const [, value] of this.entries()) yield value;
  }

  [Symbol.iterator]() {
    return this.entries();
  }

  forEach(callback, thisArg) {
    for (const [key, value] of this.entries()) callback.call(thisArg, value, key, this);
  }
}

/** The default fold: the newest event per key, a tombstone removes it; own events that were not pulled yet on top. */
class LatestFold {
  #base = new Map();
  #shown = new KeyOrderedMap();
  #own = new Map(); // key → own events in order
  #changed = new Set();
  #dirty = new Set(); // keys whose base changed since it was cached

  get state() {
    return this.#shown;
  }

  apply(event) {
    const { key } = event;
    // The later pages of a snapshot may be newer than the events that follow it.
    if (key === undefined || this.#base.get(key)?.position > event.position) return;
    if (event.tombstone) this.#base.delete(key);
    else this.#base.set(key, event);
    this.#dirty.add(key);
    this.#show(key);
  }

  /** The position of the oldest event in the base; Infinity if it has none. */
  get oldestPosition() {
    let oldest = Infinity;
    for (const { position } of this.#base.values()) oldest = Math.min(oldest, position);
    return oldest;
  }

  /** Removes the keys whose newest events are at these positions, or up to this version. Returns whether there were any. */
  erase({ positions, upToVersion = 0 }) {
    const listed = new Set(positions);
    const { size } = this.#base;
    for (const [key, event] of this.#base) if (listed.has(event.position) || event.version <= upToVersion) this.apply({ key, tombstone: true });
    return this.#base.size < size;
  }

  /** Takes over the newest events of all keys. Pauses after each key that it has looked at. */
  *replace(events) {
    const before = this.#base;
    this.#base = new Map();
    this.#dirty.clear();
    for (const event of events) yield this.#base.set(event.key, event);
    for (const key of before.keys()) yield this.#show(key);
    for (const key of this.#base.keys()) yield this.#show(key);
  }

  addOwn(event) {
    if (event.key === undefined) return;
    if (!this.#own.has(event.key)) this.#own.set(event.key, []);
    this.#own.get(event.key).push(event);
    this.#show(event.key);
  }

  /** An own event is another object now, or with null none any more. */
  changeOwn(before, event) {
    const own = this.#own.get(before.key);
    if (own === undefined) return;
    own.splice(own.indexOf(before), 1, ...(event === null ? [] : [event]));
    if (own.length === 0) this.#own.delete(before.key);
    this.#show(before.key);
  }

  setOwn(events) {
    const before = this.#own;
    this.#own = new Map();
    for (const event of events) {
      if (event.key === undefined) continue;
      if (!this.#own.has(event.key)) this.#own.set(event.key, []);
      this.#own.get(event.key).push(event);
    }
    for (const key of before.keys()) this.#show(key);
    for (const key of this.#own.keys()) this.#show(key);
  }

  #show(key) {
    const base = this.#base.get(key);
    const event = this.#own.get(key)?.findLast((own) => !isReplaced(own, base)) ?? base;
    if (event === undefined || event.tombstone) {
      if (this.#shown.delete(key)) this.#changed.add(key);
    } else if (this.#shown.get(key) !== event) {
      this.#shown.set(key, event);
      this.#changed.add(key);
    }
  }

  takeChanged() {
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }

  get dirty() {
    return this.#dirty.size > 0;
  }

  /** What changed since the last time, or all of it: to be cached. */
  takeDirty(full) {
    const keys = full ? this.#base.keys() : this.#dirty;
    const [set, del] = [[], []];
    for (const key of keys) {
      const event = this.#base.get(key);
      if (event === undefined) del.push(key);
      else set.push(event);
    }
    this.#dirty = new Set();
    return { set, del };
  }

  /** It could not be cached: it goes with the next. */
  giveBack({ set, del }) {
    for (const event of set) this.#dirty.add(event.key);
    for (const key of del) this.#dirty.add(key);
  }
}

/** The application's own fold. Own events that were not pulled yet are folded on top, in order. */
class ReduceFold {
  #reduce;
  #initial;
  #base;
  #shown;
  #own = new Set(); // in order
  #stale = false;
  #failed;
  dirty = false;

  constructor(reduce, initial, failed) {
    this.#reduce = reduce;
    this.#initial = this.#base = this.#shown = initial;
    this.#failed = failed;
  }

  get state() {
    if (this.#stale) {
      this.#shown = this.fold(this.#base, [...this.#own]);
      this.#stale = false;
    }
    return this.#shown;
  }

  get base() {
    return this.#base;
  }

  get initial() {
    return this.#initial;
  }

  /** The state after more events, aside from what is shown. */
  fold(state, events) {
    return events.reduce((folded, event) => this.#next(folded, event), state);
  }

  apply(event) {
    this.setBase(this.#next(this.#base, event));
  }

  setBase(state) {
    this.#base = state;
    this.#stale = true;
    this.dirty = true;
  }

  addOwn(event) {
    this.#own.add(event);
    if (!this.#stale) this.#shown = this.#next(this.#shown, event);
  }

  changeOwn(before, event) {
    if (event === null) this.#own.delete(before);
    else this.#own = new Set([...this.#own].map((own) => (own === before ? event : own)));
    this.#stale = true;
  }

  setOwn(events) {
    this.#own = new Set(events);
    this.#stale = true;
  }

  takeChanged() {
    return undefined;
  }

  /** An event that `reduce` fails on changes nothing: the same for every client, as it is pure. */
  #next(state, event) {
    try {
      return this.#reduce(state, event);
    } catch (cause) {
      const where = event.position === undefined ? `own event ${event.clientSeq}` : `the event at ${event.position}`;
      this.#failed(new VarveError('REDUCE_FAILED', `reduce failed on ${where}, which is left out: ${cause?.message ?? cause}`, { cause }));
      return state;
    }
  }
}

export { sameEvent, ownEvent, KeyOrderedMap, LatestFold, ReduceFold };
