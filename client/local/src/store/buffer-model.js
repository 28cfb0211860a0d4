import { applyIntentChanges, intentRecord } from '../events/intent-record.js';
import { afterPush, asUnsent, movable } from '../events/entries.js';
import { seqKey } from './tables.js';

/** Replays the journal of a file store before 0.6. Each op is a JSON array, its kind first. */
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
      else this.entries.set(entry.seq, afterPush(entry, known, head));
    }
  }

  op_unland(from) {
    for (const entry of this.entries.values()) {
      if (entry.seq >= from) this.entries.set(entry.seq, asUnsent(entry));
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

  /** The same contents as [table, key, value]. */
  *records() {
    const { bufferId, nextSeq, logIdentity, sent } = this;
    yield ['meta', 'buffer', { bufferId, nextSeq, logIdentity, sent }];
    for (const entry of this.entries.values()) yield ['entries', seqKey(entry.seq), entry];
    for (const record of this.intents.values()) yield ['intents', record.id, record];
    for (const [source, cache] of this.latest) yield ['released', JSON.stringify([source]), { ...cache, source, events: [...cache.events.values()] }];
    for (const [source, folds] of this.folds) {
      for (const [name, record] of folds) yield ['released', JSON.stringify([source, name]), { ...record, source, name }];
    }
  }
}

export { BufferModel };
