// @ts-check
import { afterPush, committedAt, supersedes, UNCOMMITTED } from '../events/entries.js';
import { fieldEraser } from '../events/erased-fields.js';
import { ownEntry, sameEvent } from '../events/own-event.js';
import { NOTICE } from '../events/own-types.js';
import { rowKey } from '../events/scope.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { OwnEntry } from '../events/own-event.js' */
/** @import { Own } from '../events/own-event.js' */
/** @import { Intents } from '../intents/intents.js' */
/** @import { Store } from '../store/store.js' */
/** @import { StoredOutbox } from '../store/stored-outbox.js' */
/** @import { Messages, Push } from '../tabs/messages.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Tab } from '../tabs/tab.js' */

/** @typedef {{bufferId: string, firstUnsent: number, logIdentity: string | null, isSameBuffer: boolean, hasMissed: boolean}} Loaded */

/**
 * One tab's copy of the stored outbox, kept current by the tabs' messages. It passes every change on to the views. A
 * committed entry stays until the replica has taken it over.
 */
class Outbox {
  #deps;
  /** @type {Map<number, OwnEntry>} by sequence number */
  #own = new Map();
  /** @type {Map<number, OwnEntry>} */
  #rejected = new Map();
  #lastSeq = 0;
  /** Messages about new entries up to here are older than what was read from the store. */
  #loadedThrough = 0;
  /** @type {{bufferId: string, through: number, head: number, positions: Map<number, number>} | undefined} it may overtake another tab's entries */
  #lastPush;
  /** @type {Map<number, Partial<Entry>>} */
  #unsavedMarks = new Map();
  /** @type {Promise<void> | undefined} */
  reloading;
  #isStale = false;
  /** @type {Map<Entry, Own> | undefined} */
  #drafts;
  /** @type {string | null} */
  bufferId = null;
  /** A rejected entry also counts as a void until that is pushed. */
  counts = { pending: 0, rejected: 0, void: 0, landed: 0 };

  /**
   * @param {object} deps
   * @param {Store} deps.store
   * @param {Tab} deps.tab
   * @param {Reporter} deps.reporter
   * @param {Intents} deps.intents
   * @param {string} deps.clientId
   * @param {(before: Own | undefined, after: Own | undefined) => void} deps.onReplaced
   * @param {() => void} deps.onCommitted
   * @param {(loaded: Loaded) => void} deps.onLoaded
   */
  constructor(deps) {
    this.#deps = deps;
    this.clientId = deps.clientId;
  }

  /** In order. */
  get all() {
    return [...this.#own.values()];
  }

  get rejected() {
    return [...this.#rejected.values()].sort((a, b) => a.order - b.order);
  }

  /**
   * Reads the store again. Never rejects.
   * @param {boolean} unlanded whether committed entries have become unsent again
   */
  reload(unlanded = false) {
    if (unlanded) this.#lastPush = undefined;
    this.#isStale = true;
    return (this.reloading ??= this.#reload());
  }

  async #reload() {
    const { store, intents, reporter } = this.#deps;
    try {
      while (this.#isStale) {
        this.#isStale = false;
        intents.reloading();
        this.#replace(await store.load());
      }
    } catch (error) {
      reporter.storeFailed(error);
    }
    this.reloading = undefined;
    reporter.changed();
  }

  /** @param {Awaited<ReturnType<StoredOutbox['load']>>} stored */
  #replace({ bufferId, nextSeq, logIdentity, entries, intents }) {
    const isSameBuffer = bufferId === this.bufferId;
    const stored = new Set(entries.map(({ seq }) => seq));
    // While this tab was suspended, another may have moved entries into the replica.
    let hasMissed =
      isSameBuffer && entries.filter(({ seq }) => seq > this.#lastSeq).length < nextSeq - 1 - this.#lastSeq;
    for (const {
      entry: { seq, state },
    } of this.all) {
      if (isSameBuffer && (seq >= nextSeq || stored.has(seq) || state === 'landed')) continue;
      hasMissed ||= isSameBuffer && state === 'pending';
      this.#deps.onReplaced(this.#remove(seq), undefined);
    }
    if (!isSameBuffer) {
      this.#lastSeq = 0;
      this.#unsavedMarks.clear();
    }
    this.bufferId = bufferId;
    this.#add(entries.map((entry) => ({ ...entry, ...this.#unsavedMarks.get(entry.seq) })));
    this.#loadedThrough = nextSeq - 1;
    this.#lastSeq = Math.max(this.#lastSeq, this.#loadedThrough);
    const firstUnsent = entries.find(({ state }) => state === 'pending')?.seq ?? nextSeq;
    this.#deps.onLoaded({ bufferId, firstUnsent, logIdentity, isSameBuffer, hasMissed });
    this.#deps.intents.replace(intents);
  }

  /**
   * Announces the entries that this tab has stored. Each takes the place of its draft, which is cheaper than adding it.
   * @type {(entries: Entry[], drafts: Map<Entry, Own>) => void}
   */
  stored(entries, drafts) {
    this.#drafts = drafts;
    this.#deps.tab.publish({ t: 'appended', entries });
    this.#drafts = undefined;
  }

  /** @param {Entry[]} entries */
  appended(entries) {
    if (entries[0].bufferId !== this.bufferId) this.reload();
    else this.#add(entries.filter(({ seq }) => seq > this.#loadedThrough && !this.#own.has(seq)));
    this.#deps.intents.appended(entries);
  }

  /** @param {Entry[]} entries in order */
  #add(entries) {
    const isLate = entries.some(({ seq }) => seq < this.#lastSeq && !this.#own.has(seq));
    const push = this.#lastPush;
    for (const entry of entries) {
      if (entry.bufferId !== push?.bufferId || entry.seq > push.through) this.#set(entry);
      else if (entry.state !== 'void') this.#set(afterPush(entry, push.positions, push.head));
      else this.#deps.onReplaced(this.#remove(entry.seq), undefined);
    }
    if (isLate) this.#own = new Map([...this.#own].sort(([a], [b]) => a - b));
    this.#lastSeq = Math.max(this.#lastSeq, entries.at(-1)?.seq ?? 0);
    this.#markSuperseded(
      entries
        .flatMap(({ seq }) => this.#own.get(seq) ?? [])
        .filter(({ at }) => at < UNCOMMITTED)
        .map(({ event }) => event),
    );
    if (this.counts.landed > 0) this.#deps.onCommitted();
  }

  /** @param {Push} push */
  landed({ bufferId, through, head, positions }) {
    if (bufferId !== this.bufferId) return void this.reload();
    if (this.#lastPush?.bufferId === bufferId && through < this.#lastPush.through) return;
    this.#lastPush = { bufferId, through, head, positions: new Map(positions) };
    this.#add(this.#through(through).filter(({ exact, voidedAt }) => !exact && voidedAt === undefined));
  }

  /**
   * Sets fields of the entries that are in a state.
   * @type {(bufferId: string | null, seqs: number[], state: Entry['state'], fields: Partial<Entry>) => void}
   */
  update(bufferId, seqs, state, fields) {
    for (const seq of seqs) {
      const entry = bufferId === this.bufferId ? this.#own.get(seq)?.entry : undefined;
      if (entry === undefined || this.reloading) this.reload();
      if (entry?.state !== state) continue;
      this.#set({ ...entry, ...fields });
      if (entry.voidedAt !== undefined) this.#remove(seq);
    }
  }

  /**
   * Forgets entries that the replica has taken over. Open views show them until they have the log's copies.
   * Returns those that have not changed meanwhile.
   * @param {OwnEntry[]} retired
   */
  retired(retired) {
    return retired.filter((own) => this.#own.get(own.entry.seq) === own && this.#remove(own.entry.seq));
  }

  /**
   * Learns from events of the log which entries have committed before their push was answered, which are superseded,
   * and which have lost fields.
   * @param {any[]} events
   */
  pulled(events) {
    if (this.#own.size === 0) return;
    this.#markSuperseded(events);
    const echoes = new Map();
    let last = 0;
    for (const event of events) {
      const own =
        event.bufferId === this.bufferId && event.clientId === this.#deps.clientId && this.#own.get(event.clientSeq);
      if (!own || own.at < event.position || !sameEvent(own.event, event)) continue;
      echoes.set(event.clientSeq, event.position);
      last = Math.max(last, event.clientSeq);
    }
    // A snapshot lacks overwritten events, but a source's earlier entries have committed too.
    const bounds = new Map();
    for (const entry of this.#through(last).reverse()) {
      if (echoes.has(entry.seq)) bounds.set(entry.source, echoes.get(entry.seq));
      const seenAt = bounds.get(entry.source);
      if (['pending', 'landed'].includes(entry.state) && seenAt < committedAt(entry)) this.#mark(entry.seq, { seenAt });
    }
    for (const event of events) if (event.type === NOTICE && event.data.redacted) this.#eraseFields(event);
  }

  /**
   * The log takes a retry with another body only if it has changed that very event, so a bound on its position is not enough.
   * @param {any} notice
   */
  #eraseFields({ source, data }) {
    const erase = fieldEraser(data);
    const located = this.all.filter(({ entry, at }) => entry.source === source && (entry.exact || entry.seenAt === at));
    // Of the entries that one event of the log has shown to be committed, the last is that event.
    for (const [position, entry] of new Map(located.map((own) => [own.at, own.entry]))) {
      const { body } = erase(entry, position);
      if (body !== entry.body) this.#mark(entry.seq, { body });
    }
  }

  /** @param {any[]} events committed ones */
  #markSuperseded(events) {
    if (this.#rejected.size === 0 || events.length === 0) return;
    const newest = new Map(events.filter(({ key }) => key !== undefined).map((event) => [rowKey(event), event]));
    for (const { event, entry } of this.rejected) {
      if (!entry.superseded && supersedes(newest.get(rowKey(event)), entry))
        this.#mark(entry.seq, { superseded: true });
    }
  }

  /** @type {(seq: number, fields: Partial<Entry>) => void} */
  #mark(seq, fields) {
    this.#unsavedMarks.set(seq, { ...this.#unsavedMarks.get(seq), ...fields });
    this.#applyMark(seq, fields);
  }

  /** @type {(seq: number, fields: Partial<Entry>) => void} */
  #applyMark(seq, fields) {
    const own = this.#own.get(seq);
    if (own === undefined) return;
    const entry = { ...own.entry, ...fields };
    this.#set(entry, fields.body ? undefined : { ...own, entry, at: committedAt(entry) });
  }

  /** @param {Messages['marked']} message */
  marked({ bufferId, marks }) {
    if (bufferId === this.bufferId) for (const [seq, fields] of marks) this.#applyMark(seq, fields);
  }

  /** Must precede storing a state that includes the pulled events. */
  async saveMarks() {
    const { bufferId } = this;
    const taken = [...this.#unsavedMarks];
    const marks = new Map(
      taken.filter(([seq, { body }]) => body || (this.#own.has(seq) && !this.#own.get(seq)?.entry.exact)),
    );
    if (bufferId !== null && marks.size > 0) {
      await this.#deps.store.mark(bufferId, marks);
      this.#deps.tab.post({ t: 'marked', bufferId, marks });
      if (taken.some(([, { body }]) => body)) this.#deps.store.scrubSoon();
    }
    for (const [seq, fields] of taken) if (this.#unsavedMarks.get(seq) === fields) this.#unsavedMarks.delete(seq);
  }

  /** @param {number} seq */
  #through(seq) {
    const entries = [];
    for (const { entry } of this.#own.values()) {
      if (entry.seq > seq) break;
      entries.push(entry);
    }
    return entries;
  }

  /** @param {Entry} entry */
  #set(entry, own = ownEntry(this, entry, this.#drafts?.get(entry))) {
    const before = this.#own.get(entry.seq);
    if (before) this.#count(before, -1);
    this.#own.set(entry.seq, own);
    this.#count(own, 1);
    this.#deps.onReplaced(before ?? this.#drafts?.get(entry), own);
  }

  /** @param {number} seq */
  #remove(seq) {
    const own = this.#own.get(seq);
    this.#own.delete(seq);
    if (own) this.#count(own, -1);
    return own;
  }

  /** @type {(own: OwnEntry, by: number) => void} */
  #count(own, by) {
    const { state, seq, voidedAt } = own.entry;
    this.counts[state] += by;
    this.#deps.reporter.changed();
    if (state !== 'rejected') return;
    if (voidedAt === undefined) this.counts.void += by;
    if (by > 0) this.#rejected.set(seq, own);
    else this.#rejected.delete(seq);
  }
}

export { Outbox };
