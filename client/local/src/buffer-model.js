import { utf8Length } from './encoding.js';
import { applyIntentChanges, intentRecord } from './intent-record.js';

/**
 * @typedef {object} Entry one buffered event
 * @property {number} seq its number in the buffer: contiguous from 1, never changed
 * @property {string} bufferId
 * @property {string} source
 * @property {string} body the event as JSON, the same on every attempt
 * @property {'pending'|'landed'|'rejected'|'void'} state
 * @property {number} [position] where it landed, or a position at or above it when `exact` is false
 * @property {boolean} [exact]
 * @property {number} [seenAt] where a cached state has it, though no push has told that it landed
 * @property {object} [problem] why it was rejected
 * @property {number} [voidedAt] the log has its number as a void since then: it is kept here for somebody to decide
 * @property {object} [intent] what is kept beside it, if it is an intent
 * @property {string[]} [gateways] whose log it is for, when the buffer may be another log's
 */

/**
 * Sets an entry to landed. Position 0 in the reply means a void; a number that is not in it was told before. A rejected
 * one stays: its number went out as a void.
 */
function land(entry, positions, head) {
  if (entry.state === 'landed' && entry.exact) return;
  if (entry.state === 'rejected') {
    entry.voidedAt ??= head;
    return;
  }
  const position = positions.get(entry.seq);
  entry.state = 'landed';
  entry.exact = position > 0;
  entry.position = entry.exact ? position : head;
  delete entry.problem;
}

/** The run to push next, out of entries in order: what the log does not have; a rejected event goes out as a void. */
class RunTaker {
  #limits;
  #bytes = 0;
  run = [];
  foreign = null; // the first entry that is for another log

  constructor(limits) {
    this.#limits = limits;
  }

  /** Returns false when nothing more is wanted. */
  offer(entry) {
    if (entry.state === 'landed' || entry.voidedAt !== undefined) return true;
    if (entry.state === 'pending' && this.#limits.isOurs?.(entry) === false) {
      this.foreign = entry;
      return false;
    }
    const bytes = utf8Length(entry.body) + 40; // and its number
    if (this.run.length > 0 && (this.run.length >= this.#limits.maxEvents || this.#bytes + bytes > this.#limits.maxBytes)) return false;
    this.run.push(entry);
    this.#bytes += bytes;
    return true;
  }
}

/**
 * What a store holds, in memory, changed only by `apply(op)`: so a journal of the ops rebuilds it. Each op is a
 * JSON array, its kind first.
 */
class BufferModel {
  bufferId = null;
  nextSeq = 1;
  sent = null; // the highest number that may have been sent; null: any may
  logIdentity = null;
  entries = new Map();
  intents = new Map(); // id → record
  latest = new Map(); // source → {logIdentity, position, events: Map key → event}
  folds = new Map(); // source → Map name → {logIdentity, position, state}

  apply([kind, ...args]) {
    this['op_' + kind](...args);
  }

  op_buffer(bufferId, nextSeq, logIdentity) {
    this.bufferId = bufferId;
    this.nextSeq = nextSeq;
    this.logIdentity = logIdentity;
  }

  op_entry(entry) {
    this.entries.set(entry.seq, entry);
  }

  op_add(source, body, gateways) {
    const seq = this.nextSeq++;
    this.entries.set(seq, { seq, bufferId: this.bufferId, source, body, state: 'pending', ...(gateways && { gateways }) });
  }

  op_intend(source, body, gateways, intent) {
    this.op_add(source, body, gateways);
    this.op_intent(intentRecord(Object.assign(this.entries.get(this.nextSeq - 1), { intent })));
  }

  op_intent(record) {
    this.intents.set(record.id, record);
  }

  op_intents(changes) {
    applyIntentChanges(this.intents, changes);
  }

  op_sent(seq) {
    this.sent = seq;
  }

  op_identity(logIdentity) {
    this.logIdentity = logIdentity;
  }

  op_land(through, positions, head) {
    const known = new Map(positions);
    for (const entry of this.entries.values()) {
      if (entry.seq > through) break;
      if (entry.state === 'void') this.entries.delete(entry.seq);
      else land(entry, known, head);
    }
  }

  op_unland(from) {
    for (const entry of this.entries.values()) {
      if (entry.seq < from) continue;
      delete entry.voidedAt;
      if (entry.state === 'landed') {
        entry.state = 'pending';
        delete entry.position;
        delete entry.exact;
        delete entry.seenAt;
      }
    }
  }

  op_reject(seq, problem) {
    Object.assign(this.entries.get(seq), { state: 'rejected', problem });
  }

  op_void(seq) {
    const entry = this.entries.get(seq);
    if (entry.voidedAt !== undefined) this.entries.delete(seq);
    else entry.state = 'void';
  }

  /** Rejected events are appended once more: the log has their numbers as voids, or will. */
  op_again() {
    for (const entry of [...this.entries.values()]) {
      if (entry.state !== 'rejected') continue;
      this.op_void(entry.seq);
      this.op_add(entry.source, entry.body, entry.gateways);
    }
  }

  /** Of journals of the first release, which sent them again under their numbers. */
  op_unreject() {
    for (const entry of this.entries.values()) {
      if (entry.state !== 'rejected') continue;
      entry.state = 'pending';
      delete entry.problem;
    }
  }

  op_rotate(bufferId, landedThrough, logIdentity, forgetStates) {
    const moved = movable(this.entries.values(), landedThrough);
    this.entries.clear();
    this.bufferId = bufferId;
    this.nextSeq = 1;
    this.sent = 0;
    this.logIdentity = logIdentity;
    for (const entry of moved) {
      const seq = this.nextSeq++;
      this.entries.set(seq, { ...entry, seq, bufferId });
    }
    if (forgetStates) {
      this.latest.clear();
      this.folds.clear();
    }
  }

  op_seen({ bufferId, seen }) {
    if (bufferId !== this.bufferId) return;
    for (const [seq, position] of seen) {
      if (this.entries.has(seq)) this.entries.get(seq).seenAt = position;
    }
  }

  op_latest(source, { logIdentity, to, full, set, del }) {
    let cached = this.latest.get(source);
    if (full || cached === undefined) this.latest.set(source, (cached = { events: new Map() }));
    cached.logIdentity = logIdentity;
    cached.position = to;
    for (const event of set) cached.events.set(event.key, event);
    for (const key of del) cached.events.delete(key);
    this.op_dropLanded(source, to);
  }

  op_fold(source, name, record) {
    if (!this.folds.has(source)) this.folds.set(source, new Map());
    this.folds.get(source).set(name, record);
  }

  op_dropLanded(source, position) {
    for (const entry of this.entries.values()) {
      if (entry.source === source && entry.state === 'landed' && entry.position <= position) this.entries.delete(entry.seq);
    }
  }

  op_forget(source) {
    this.latest.delete(source);
    this.folds.delete(source);
  }

  /** Ops that make the same model from an empty one. */
  *ops() {
    yield ['buffer', this.bufferId, this.nextSeq, this.logIdentity];
    if (this.sent !== null) yield ['sent', this.sent];
    for (const entry of this.entries.values()) yield ['entry', entry];
    for (const record of this.intents.values()) yield ['intent', record];
    for (const [source, { logIdentity, position, events }] of this.latest) {
      const all = [...events.values()];
      // In pieces, so that no one line of a journal grows without bound.
      for (let i = 0; i === 0 || i < all.length; i += 500) {
        yield ['latest', source, { logIdentity, to: position, full: i === 0, set: all.slice(i, i + 500), del: [] }];
      }
    }
    for (const [source, folds] of this.folds) {
      for (const [name, record] of folds) yield ['fold', source, name, record];
    }
  }
}

/** Whether a state that is at that position of the log has a buffered event. Never a rejected one, although a later echo sets its `seenAt`. */
const isCovered = (entry, position) =>
  entry.state !== 'rejected' && (entry.seenAt <= position || (entry.state === 'landed' && entry.position <= position));

/** What goes into a new buffer: whatever the log does not have. A void only filled a number of the old one. */
function movable(entries, landedThrough) {
  const moved = [];
  for (const entry of entries) {
    if (entry.state === 'void' || (entry.seq <= landedThrough && entry.state !== 'rejected')) continue;
    const { position, exact, seenAt, voidedAt, ...rest } = entry;
    moved.push({ ...rest, state: entry.state === 'rejected' ? 'rejected' : 'pending' });
  }
  return moved;
}

/**
 * Whether a change of a cached state fits what is cached: 'apply', 'skip' when that is as new already, or 'stale'
 * when something is missing in between and the whole state has to be given.
 */
function fits(cached, logIdentity, { logIdentity: of, from, to, full }) {
  if (of !== logIdentity) return 'skip'; // of a history that is not the log's any more
  if (cached === undefined || cached.logIdentity !== of) return full ? 'apply' : 'stale';
  if (cached.position >= to) return cached.position === to && full ? 'apply' : 'skip';
  return full || cached.position >= from ? 'apply' : 'stale';
}

export { land, RunTaker, BufferModel, isCovered, movable, fits };
