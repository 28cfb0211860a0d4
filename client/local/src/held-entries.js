import { isCovered, land } from './buffer-model.js';
import { ownEvent, sameEvent } from './folds.js';

/** One tab's copy in memory of the buffer's entries. It keeps the views' own events in step with them. */
class HeldEntries {
  #clientId;
  #viewsOf; // source → the views of it that are open in this tab
  #entries = new Map(); // seq → {entry, event}, in order
  #lastSeq = 0;
  #landed = { bufferId: null, through: 0, head: 0, positions: new Map() }; // what the newest push was answered
  bufferId = null;
  counts = { pending: 0, rejected: 0, void: 0, landed: 0 }; // a rejected entry also counts as a void until that is sent

  constructor(clientId, viewsOf) {
    this.#clientId = clientId;
    this.#viewsOf = viewsOf;
  }

  /** Adds entries that the store has. Returns false at the first one of another buffer. */
  adopt(entries) {
    for (const entry of entries) {
      if (entry.bufferId !== this.bufferId) return false;
      if (this.#entries.has(entry.seq)) continue;
      const last = this.#lastSeq;
      const held = this.#hold({ ...entry });
      for (const view of this.#viewsOf(entry.source)) {
        if (entry.seq > last) view.addOwn(held.event);
        else view.refreshOwn();
      }
    }
    return true;
  }

  /** Replaces all entries by those that were read from the store. */
  replace(bufferId, nextSeq, entries) {
    const before = this.#entries;
    this.#entries = new Map();
    this.counts = { pending: 0, rejected: 0, void: 0, landed: 0 };
    this.#lastSeq = 0;
    for (const entry of entries) this.#hold(entry);
    if (bufferId === this.bufferId) {
      for (const [seq, held] of before) {
        const { seenAt } = held.entry;
        if (seenAt !== undefined && this.#entries.has(seq)) this.#entries.get(seq).entry.seenAt ??= seenAt;
        // Newer than what was read; or landed, gone from the store, and not yet in a state that is shown here.
        if (seq >= nextSeq || (held.entry.state === 'landed' && !this.#entries.has(seq))) this.#put(held);
        this.#lastSeq = Math.max(this.#lastSeq, seq);
      }
    }
    this.bufferId = bufferId;
  }

  /** Records that the entries up to a number have landed. */
  landed(through, positions, head) {
    const { bufferId } = this;
    const known = new Map(positions);
    if (this.#landed.bufferId !== bufferId || through >= this.#landed.through) {
      this.#landed = { bufferId, through, head, positions: known };
    }
    const viewsOf = new Map();
    for (const held of this.#entries.values()) {
      const { entry } = held;
      if (entry.seq > through) break;
      if ((entry.state === 'landed' && entry.exact) || entry.voidedAt !== undefined) continue;
      if (!viewsOf.has(entry.source)) viewsOf.set(entry.source, this.#viewsOf(entry.source));
      const views = viewsOf.get(entry.source);
      if (entry.state === 'void') this.#drop(entry);
      else {
        this.#changeHeld(held, views, () => land(entry, known, head));
        this.release(entry, views);
      }
    }
    for (const [source, views] of viewsOf) for (const view of views) view.owes(source);
    for (const view of new Set([...viewsOf.values()].flat())) view.dropCovered();
  }

  /** Forgets the newest push's answer, which may no longer be true. */
  forgetLanded() {
    this.#landed = { bufferId: null, through: 0, head: 0, positions: new Map() };
  }

  /** Marks a pending entry as rejected. Returns false if it is not held here. */
  reject({ bufferId, seq, source, problem }) {
    const held = this.#entries.get(seq);
    if (bufferId !== this.bufferId || held === undefined) return false;
    if (held.entry.state === 'pending') this.#changeHeld(held, this.#viewsOf(source), (own) => Object.assign(own, { state: 'rejected', problem }));
    return true;
  }

  /** Turns a rejected entry into a void, and drops it if that was sent already. */
  discard(clientSeq) {
    const held = this.#entries.get(clientSeq);
    if (held?.entry.state !== 'rejected') return;
    const { source, voidedAt } = held.entry;
    this.#changeHeld(held, this.#viewsOf(source), (entry) => Object.assign(entry, { state: 'void' }));
    if (voidedAt !== undefined) this.#drop(held.entry);
  }

  rejected() {
    return [...this.#entries.values()]
      .filter(({ entry }) => entry.state === 'rejected')
      .map(({ entry, event }) => ({ clientSeq: entry.seq, event, problem: entry.problem }));
  }

  /** The sources of the entries up to a number, each once. */
  sourcesThrough(through) {
    const sources = new Set();
    for (const { entry } of this.#entries.values()) {
      if (entry.seq > through) break;
      sources.add(entry.source);
    }
    return [...sources];
  }

  holdsUnsent(intentId) {
    return [...this.#entries.values()].some(({ entry }) => entry.intent?.id === intentId && entry.state === 'pending');
  }

  entry(clientSeq) {
    return this.#entries.get(clientSeq)?.entry;
  }

  /** Drops a landed entry if all views of its source have pulled it from the log. */
  release(entry, views = this.#viewsOf(entry.source)) {
    if (entry.state === 'landed' && views.every((view) => view.position >= entry.position)) this.#drop(entry);
  }

  /** The own events of a scope's sources that are not in its state at that position, in order. */
  ownEvents(scope, position) {
    const own = [];
    for (const { entry, event } of this.#entries.values()) {
      if (!scope.covers(entry.source) || entry.state === 'void') continue;
      if (isCovered(entry, position)) this.release(entry);
      else own.push(event);
    }
    return own;
  }

  /** Marks an own event that was pulled before its push was answered, so that it is not shown twice. */
  echo(event) {
    const { clientId, bufferId, clientSeq, position } = event;
    if (clientId !== this.#clientId || bufferId !== this.bufferId) return;
    const entry = this.#entries.get(clientSeq)?.entry;
    if (entry === undefined || entry.state === 'landed' || !sameEvent(JSON.parse(entry.body), event)) return;
    // Earlier own events of the source have landed too, but the default fold may have pulled only this one.
    for (const { entry: other } of this.#entries.values()) {
      if (other.seq > clientSeq) break;
      if (other.source === entry.source && other.state !== 'landed') other.seenAt ??= position;
    }
  }

  /** Own events that were pulled up to a position and whose push is not answered yet, as [number, position]. */
  seen(scope, position) {
    const seen = [];
    for (const { entry } of this.#entries.values()) {
      if (scope.covers(entry.source) && entry.seenAt <= position && entry.state !== 'landed') seen.push([entry.seq, entry.seenAt]);
    }
    return { bufferId: this.bufferId, seen };
  }

  /** Applies `change` to an entry, and updates the counts and the views. */
  #changeHeld(held, views, change) {
    this.#count(held.entry, -1);
    change(held.entry);
    this.#count(held.entry, 1);
    held.event = ownEvent(held.entry, this.#clientId);
    for (const view of views) view.changeOwn(held.entry.seq, held.entry.state === 'void' ? null : held.event);
  }

  #hold(entry) {
    const { bufferId, through, positions, head } = this.#landed;
    if (entry.bufferId === bufferId && entry.seq <= through && entry.state === 'pending') land(entry, positions, head);
    const held = { entry, event: ownEvent(entry, this.#clientId) };
    this.#put(held);
    return held;
  }

  #put(held) {
    const { seq } = held.entry;
    this.#entries.set(seq, held);
    this.#count(held.entry, 1);
    // Another tab's may come late.
    if (seq < this.#lastSeq) this.#entries = new Map([...this.#entries].sort(([a], [b]) => a - b));
    else this.#lastSeq = seq;
  }

  #drop(entry) {
    if (this.#entries.delete(entry.seq)) this.#count(entry, -1);
  }

  #count(entry, by) {
    this.counts[entry.state] += by;
    if (entry.state === 'rejected' && entry.voidedAt === undefined) this.counts.void += by;
  }
}

export { HeldEntries };
