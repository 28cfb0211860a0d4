// @ts-check
import { ifFull } from '../errors.js';
import {
  afterPush,
  asUnit,
  asUnsent,
  isWholeUnit,
  movable,
  pushedBytes,
  supersedes,
  unitsOf,
} from '../events/entries.js';
import { changedIntent, intentRecord } from '../events/intent-record.js';
import { rowKey } from '../events/scope.js';
import { uuid } from '../runtime.js';
import { recordUnits, withSentUnits } from './sent-units.js';
import { recordsOf, REPLICA_TABLES, seqKey } from './tables.js';
/** @import { Entry, NewEntry } from '../events/entries.js' */
/** @import { IntentChange, IntentRecord } from '../events/intent-record.js' */
/** @import { StoreBackend, StoreTransaction } from '../varve-local.js' */

/**
 * @typedef {object} BufferRecord
 * @property {string} bufferId
 * @property {number} nextSeq
 * @property {string | null} logIdentity
 * @property {[bufferId: string, through: number][]} [former] the last buffers before it, and how much of each has landed
 * @property {number | null} [sent] the highest number that may have been pushed; any, if absent
 */

/** @typedef {{bufferId: string, through: number} | null} Acknowledged entries whose push is recorded, and which need not be read again */

/** @type {(bufferId: string, acknowledged?: Acknowledged) => number} */
const acknowledgedThrough = (bufferId, acknowledged) =>
  acknowledged?.bufferId === bufferId ? acknowledged.through : 0;

/** Each costs a request after a restore. */
const FORMER_BUFFERS = 8;

const READ_AHEAD_CHARACTERS = 256 * 1024;

/** @type {(tx: StoreTransaction, entry: Entry) => void} */
const putEntry = (tx, entry) => tx.put('entries', seqKey(entry.seq), entry);

/** @type {(tx: StoreTransaction, seqs: number[]) => Promise<Entry[]>} */
const getEntries = async (tx, seqs) =>
  (await Promise.all(seqs.map((seq) => tx.get('entries', seqKey(seq))))).filter(Boolean);

/**
 * A void keeps no content, which may have been erased.
 * @type {(tx: StoreTransaction, entry: Entry) => void}
 */
const voidEntry = (tx, entry) => {
  if (entry.voidedAt !== undefined) return tx.delete('entries', seqKey(entry.seq));
  const { source, type, key } = JSON.parse(entry.body);
  putEntry(tx, { ...entry, state: 'void', body: JSON.stringify({ source, type, key }) });
};

/**
 * Visits entries in order while `visit` returns true. Reads little ahead, because an entry may be a photo.
 * @type {(tx: StoreTransaction, after: number, visit: (entry: Entry) => boolean) => Promise<void>}
 */
const visitEntries = async (tx, after, visit) => {
  for (let [key, limit] = [seqKey(after), 2]; ;) {
    const page = await tx.scan('entries', '', key, limit);
    if (!page.every(([, entry]) => visit(entry)) || page.length < limit) return;
    key = page[limit - 1][0];
    limit = Math.min(2 * limit, 128, ...page.map(([, { body }]) => Math.ceil(READ_AHEAD_CHARACTERS / body.length)));
  }
};

/** @type {(tx: StoreTransaction, items: NewEntry[]) => Promise<Entry[]>} */
const appendEntries = async (tx, items) => {
  const buffer = await tx.get('meta', 'buffer');
  tx.put('meta', 'buffer', { ...buffer, nextSeq: buffer.nextSeq + items.length });
  return items.map((item, i) => {
    /** @type {Entry} */
    const entry = { seq: buffer.nextSeq + i, bufferId: buffer.bufferId, state: 'pending', ...item };
    putEntry(tx, entry);
    if (entry.intent) tx.put('intents', entry.intent.id, intentRecord({ ...entry, intent: entry.intent }));
    return entry;
  });
};

/** @type {(tx: StoreTransaction, changes: IntentChange[]) => Promise<void>} */
const updateIntents = async (tx, changes) => {
  for (const [id, fields] of changes) {
    const record = await tx.get('intents', id);
    if (record === undefined) continue;
    if (fields === null) tx.delete('intents', id);
    else tx.put('intents', id, changedIntent(record, fields));
  }
};

/** The outbox's transactions. Any tab may run them at any time. */
class StoredOutbox {
  #transaction;

  /** @param {StoreBackend['transaction']} transaction */
  constructor(transaction) {
    this.#transaction = transaction;
  }

  /**
   * Resolves with null if the buffer has been replaced.
   * @template T
   * @param {string} bufferId
   * @param {'write' | 'cache'} mode
   * @param {(tx: StoreTransaction, buffer: BufferRecord) => Promise<T>} work
   */
  #inBuffer(bufferId, mode, work) {
    return this.#transaction(mode, async (tx) => {
      const buffer = await tx.get('meta', 'buffer');
      return buffer.bufferId === bufferId ? work(tx, buffer) : null;
    });
  }

  createBuffer() {
    return this.#transaction('write', async (tx) => {
      if (!(await tx.get('meta', 'buffer')))
        tx.put('meta', 'buffer', { bufferId: uuid(), nextSeq: 1, logIdentity: null, sent: 0 });
    });
  }

  /** @returns {Promise<BufferRecord>} */
  buffer() {
    return this.#transaction('read', (tx) => tx.get('meta', 'buffer'));
  }

  /** @returns {Promise<BufferRecord & {entries: Entry[], intents: IntentRecord[]}>} */
  load() {
    return this.#transaction('read', async (tx) => {
      const [buffer, entries, intents] = await Promise.all([
        tx.get('meta', 'buffer'),
        recordsOf(tx, 'entries', ''),
        recordsOf(tx, 'intents', ''),
      ]);
      return { ...buffer, entries, intents };
    });
  }

  /** @param {string} logIdentity */
  setLogIdentity(logIdentity) {
    return this.#transaction('write', async (tx) =>
      tx.put('meta', 'buffer', { ...(await tx.get('meta', 'buffer')), logIdentity }),
    );
  }

  /** @param {NewEntry[]} items */
  append(items) {
    return this.#transaction('write', (tx) => appendEntries(tx, items));
  }

  /**
   * The next run to push: whole units within the limits, but at least one. It ends before a `foreign` entry, of another log.
   * @param {{maxEvents: number, maxBytes: number, acknowledged?: Acknowledged, isOurs?: (entry: Entry) => boolean}} limits
   */
  unsent({ maxEvents, maxBytes, acknowledged, isOurs = () => true }) {
    return this.#transaction('read', async (tx) => {
      const { bufferId, nextSeq } = await tx.get('meta', 'buffer');
      /** @type {Entry[]} */
      const run = [];
      let foreign = null;
      let [bytes, unitStart] = [0, 0];
      await visitEntries(tx, acknowledgedThrough(bufferId, acknowledged), (entry) => {
        if (entry.state === 'landed' || entry.voidedAt !== undefined) return true;
        if (entry.state === 'pending' && !isOurs(entry)) {
          foreign = entry;
          return false;
        }
        if (!entry.unit?.index) unitStart = run.length;
        bytes += pushedBytes(entry.state === 'pending' ? entry.body : '');
        const fits = unitStart === 0 || (run.length < maxEvents && bytes <= maxBytes);
        if (fits) run.push(entry);
        else run.length = unitStart;
        return fits;
      });
      return { bufferId, nextSeq, run, foreign };
    });
  }

  /**
   * Records that numbers up to `seq` are about to be pushed. Resolves with the highest that may have been pushed before.
   * @type {(bufferId: string, seq: number) => Promise<number | null>}
   */
  sending(bufferId, seq) {
    return this.#inBuffer(bufferId, 'cache', async (tx, buffer) => {
      const before = buffer.sent ?? buffer.nextSeq - 1;
      if (buffer.sent !== Math.max(seq, before)) tx.put('meta', 'buffer', { ...buffer, sent: Math.max(seq, before) });
      return before;
    }).catch(ifFull(() => seq));
  }

  /**
   * Resolves with false if the store is full, so that the committed entries were deleted.
   * @type {(bufferId: string, through: number, positions: [number, number][], head: number, acknowledged?: Acknowledged) => Promise<boolean>}
   */
  landed(bufferId, through, positions, head, acknowledged) {
    const known = new Map(positions);
    const record = (isFull = false) =>
      this.#inBuffer(bufferId, 'cache', async (tx) => {
        /** @type {Entry[]} */
        const voids = [];
        await visitEntries(tx, acknowledgedThrough(bufferId, acknowledged), (entry) => {
          if (entry.seq > through) return false;
          const pushed = afterPush(entry, known, head);
          if (entry.state === 'void') voids.push(entry);
          if (entry.state === 'void' || (isFull && pushed.state === 'landed')) tx.delete('entries', seqKey(entry.seq));
          else if (pushed !== entry && !isFull) putEntry(tx, pushed);
          return entry.seq < through;
        });
        if (!isFull) await recordUnits(tx, voids);
      });
    // Sending must free a full store, which can only delete.
    return record().then(
      () => true,
      ifFull(() => record(true).then(() => false)),
    );
  }

  /**
   * Makes the entries from a number on unsent again, if all are still here.
   * @type {(bufferId: string, from: number) => Promise<boolean | null>}
   */
  unland(bufferId, from) {
    return this.#inBuffer(bufferId, 'write', async (tx, { nextSeq }) => {
      const entries = (await recordsOf(tx, 'entries', '')).filter(({ seq }) => seq >= from);
      if (entries.length !== nextSeq - from) return false;
      for (const entry of entries) putEntry(tx, asUnsent(entry));
      return true;
    });
  }

  /**
   * Stores what reads have shown about entries.
   * @type {(bufferId: string, marks: Map<number, Partial<Entry>>) => Promise<unknown>}
   */
  mark(bufferId, marks) {
    return this.#inBuffer(bufferId, 'cache', async (tx) => {
      for (const entry of await getEntries(tx, [...marks.keys()])) putEntry(tx, { ...entry, ...marks.get(entry.seq) });
    });
  }

  /**
   * A rejected intent becomes a void at once: its record has the problem.
   * @type {(bufferId: string, seqs: number | number[], problems: object | Map<number, object>) => Promise<unknown>}
   */
  reject(bufferId, seqs, problems) {
    return this.#inBuffer(bufferId, 'write', async (tx) => {
      for (const entry of await getEntries(tx, [seqs].flat())) {
        if (entry.state !== 'pending') continue;
        const problem = problems instanceof Map ? problems.get(entry.seq) : problems;
        putEntry(tx, entry.intent ? { ...entry, state: 'void' } : { ...entry, state: 'rejected', problem });
        if (entry.intent) await updateIntents(tx, [[entry.intent.id, { state: 'refused', problem }]]);
      }
    });
  }

  /**
   * Resolves with false if none of them is rejected.
   * @param {number | number[]} seqs
   */
  discard(seqs) {
    return this.#transaction('write', async (tx) => {
      const rejected = (await getEntries(tx, [seqs].flat())).filter(({ state }) => state === 'rejected');
      for (const entry of rejected) voidEntry(tx, entry);
      return rejected.length > 0;
    });
  }

  /**
   * Appends the rejected entries again, and discards those that would overwrite a newer event. A unit with both kinds stays.
   * @param {number[]} [seqs] only the units of these
   */
  again(seqs) {
    return this.#transaction('write', async (tx) => {
      /** @type {Entry[]} */
      const entries = await recordsOf(tx, 'entries', '');
      const units = unitsOf(entries.filter(({ state }) => state === 'rejected')).filter(
        (unit) => isWholeUnit(unit) && unit.some(({ seq }) => seqs?.includes(seq) ?? true),
      );
      if (units.length === 0) return;
      const newest = new Map(
        entries
          .filter(({ state }) => state === 'pending' || state === 'landed')
          .map(({ body, seq }) => [rowKey(JSON.parse(body)), seq]),
      );
      /** @param {Entry} entry */
      const isSuperseded = async (entry) => {
        const event = JSON.parse(entry.body);
        return (
          event.key !== undefined &&
          (entry.superseded ||
            Number(newest.get(rowKey(event))) > entry.seq ||
            supersedes(await tx.get('rows', rowKey(event)), entry))
        );
      };
      const retried = [];
      for (const unit of units) {
        const superseded = await Promise.all(unit.map(isSuperseded));
        if (superseded.includes(true) && superseded.includes(false)) continue;
        for (const entry of unit) voidEntry(tx, entry);
        if (!superseded[0])
          retried.push(
            ...asUnit(unit.map(({ source, body, gateways }) => ({ source, body, ...(gateways && { gateways }) }))),
          );
      }
      await appendEntries(tx, retried);
    });
  }

  /** @param {IntentChange[]} changes */
  changeIntents(changes) {
    return this.#transaction('cache', (tx) => updateIntents(tx, changes));
  }

  /**
   * Moves what the log lacks into a new buffer. `lost` is the first and last number that neither has, and `withheld` has the
   * events that are now rejected instead of resent.
   * @param {object} rotation
   * @param {string} rotation.bufferId
   * @param {number} rotation.landedThrough
   * @param {number} [rotation.cutAfter]
   * @param {number} [rotation.cutPosition]
   * @param {number[]} [rotation.cutVoids] the cut numbers whose events may have been erased
   * @param {string} rotation.logIdentity
   * @param {boolean} rotation.forgetStates
   * @param {BufferRecord['former']} [rotation.former] how much the log has of each former buffer
   */
  rotate({ bufferId: oldId, landedThrough, cutAfter, cutPosition, cutVoids, logIdentity, forgetStates, former }) {
    return this.#inBuffer(oldId, 'write', async (tx, buffer) => {
      const { nextSeq } = buffer;
      const kept = cutAfter ?? landedThrough;
      const inLog = new Map(former ?? buffer.former);
      const outbox = await recordsOf(tx, 'entries', '');
      const entries = forgetStates
        ? await withSentUnits(tx, outbox, { bufferId: oldId, landedThrough, cutAfter, nextSeq })
        : outbox;
      const held = new Set(entries.map(({ seq }) => seq));
      let [first, last] = [kept + 1, nextSeq - 1];
      while (held.has(first)) first++;
      while (held.has(last)) last--;
      const [bufferId, erased] = [uuid(), new Set(cutVoids)];
      /** @type {Entry[]} */
      const moved = [];
      for (const entry of movable(entries, kept)) {
        const { intent, problem, withheld } = entry;
        // A second restore may bring back what the first has removed.
        if (withheld && Number(inLog.get(withheld.bufferId)) >= withheld.seq) continue;
        if (withheld?.bufferId === oldId && erased.has(withheld.seq) && !intent) continue;
        if (withheld && intent) await updateIntents(tx, [[intent.id, { state: 'refused', problem }]]);
        else
          moved.push({
            ...entry,
            seq: moved.length + 1,
            bufferId,
            ...(withheld && forgetStates && { withheld: { ...withheld, position: cutPosition } }),
          });
      }
      for (const table of ['entries', ...(forgetStates ? REPLICA_TABLES : [])]) tx.clear(table);
      for (const entry of moved) putEntry(tx, entry);
      /** @param {string} id */
      const withheldFrom = (id) => moved.filter(({ withheld }) => withheld?.bufferId === id);
      const landed = [...inLog.set(oldId, kept)].filter(([id, through]) => through > 0 || withheldFrom(id).length > 0);
      tx.put('meta', 'buffer', {
        bufferId,
        nextSeq: moved.length + 1,
        logIdentity,
        sent: 0,
        former: landed.slice(-FORMER_BUFFERS),
      });
      return {
        bufferId,
        moved: moved.length,
        lost: first <= last ? [first, last] : null,
        withheld: withheldFrom(oldId),
      };
    });
  }
}

export { StoredOutbox };
