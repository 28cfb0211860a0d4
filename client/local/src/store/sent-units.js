// @ts-check
import { asUnit, committedAt, pushedBytes } from '../events/entries.js';
import { bodyOf } from '../events/event-body.js';
import { LIMITS } from '../limits.js';
import { forEachRecord, recordsOf, seqKey } from './tables.js';
import { cutUnits, noteOverwrite, supersededUnits } from './withheld-units.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { LogEvent } from '../events/own-types.js' */
/** @import { StoreTransaction } from '../varve-local.js' */

// Finds the committed own events that can be sent again after a restore. The log does not know units, so the device
// records where they begin.

/**
 * @typedef {object} UnitStarts
 * @property {string} bufferId
 * @property {number[]} starts the sequence numbers at which a unit begins, or after which one has ended
 * @property {number[]} voids those of discarded events, which a restore cannot lose
 */

const UNITS_KEY = '\0units';

/** Older events, and those that 0.7 has sent, are resent only where none between two known units is missing. */
const RECORDED_EVENTS = 10_000;

/** @type {(entry: Entry) => number[]} */
const boundsOf = ({ seq, unit: { index, size } = { id: '', index: 0, size: 1 } }) => [seq - index, seq - index + size];

/** @type {(tx: StoreTransaction, retired: Entry[]) => Promise<void>} */
const recordUnits = async (tx, retired) => {
  if (retired.length === 0) return;
  const [{ bufferId, seq }] = retired;
  /** @type {[string, UnitStarts][]} */
  const oldest = await tx.scan('reducerData', UNITS_KEY, undefined, 2);
  for (const [key, record] of oldest)
    if (record.bufferId !== bufferId || record.starts[0] < seq - RECORDED_EVENTS) tx.delete('reducerData', key);
  const voids = retired.flatMap((entry) => (entry.state === 'void' ? entry.seq : []));
  tx.put('reducerData', UNITS_KEY + seqKey(seq), { bufferId, starts: [...new Set(retired.flatMap(boundsOf))], voids });
};

/**
 * The outbox with the whole units that the log lacks and only the replica still holds, in order. Those that must not be
 * resent are rejected.
 * @param {StoreTransaction} tx
 * @param {Entry[]} outbox
 * @param {{bufferId: string, landedThrough: number, cutAfter: number | undefined, nextSeq: number}} buffer
 */
const withSentUnits = async (tx, outbox, { bufferId, landedThrough, cutAfter, nextSeq }) => {
  const kept = cutAfter ?? landedThrough;
  const inOutbox = new Map(outbox.map((entry) => [entry.seq, entry]));
  const starts = new Set([kept + 1, nextSeq, ...outbox.flatMap(boundsOf)]);
  for (const record of await recordsOf(tx, 'reducerData', UNITS_KEY)) {
    if (record.bufferId !== bufferId) continue;
    for (const seq of record.starts) starts.add(seq);
    for (const seq of record.voids) inOutbox.set(seq, { bufferId, seq, state: 'void', source: '', body: '' });
  }

  /** @type {Map<number, Entry>} */
  const held = new Map();
  const overwrites = new Map();
  /** @param {Entry | LogEvent} copy */
  const add = (copy) => {
    const isEntry = 'body' in copy;
    const seq = Number(isEntry ? copy.seq : copy.clientSeq);
    if (isEntry && copy.overwrittenAt) noteOverwrite(overwrites, copy, copy.overwrittenAt);
    if (copy.bufferId !== bufferId || !(seq > kept) || 'intent' in copy)
      return isEntry || noteOverwrite(overwrites, copy, copy.position);
    const body = isEntry ? copy.body : bodyOf(copy);
    const position = Math.min(isEntry ? committedAt(copy) : copy.position, held.get(seq)?.position ?? Infinity);
    return body && held.set(seq, { bufferId, seq, state: 'landed', source: copy.source, body, position });
  };
  for (const table of ['rows', 'reducerData', 'sent'])
    await forEachRecord(tx, table, '', (record) => [record].flat().forEach((copy) => copy.source && add(copy)));

  const entries = new Map(inOutbox);
  const sorted = [...starts].filter((seq) => seq > kept).sort((a, b) => a - b);
  sorted.slice(1).forEach((end, i) => {
    const unit = [];
    for (let seq = sorted[i]; seq < end; seq++) {
      const entry = inOutbox.get(seq) ?? held.get(seq);
      if (entry === undefined) return;
      unit.push(entry);
    }
    if (unit.every(({ seq }) => inOutbox.has(seq))) return;
    const bytes = unit.reduce((sum, { body }) => sum + pushedBytes(body), 0);
    const fitsOnePush = unit.length <= LIMITS.batchEvents && bytes <= LIMITS.batchBytes;
    for (const entry of fitsOnePush ? /** @type {Entry[]} */ (asUnit(unit)) : unit) entries.set(entry.seq, entry);
  });
  for (const entry of held.values())
    if (!entries.has(entry.seq)) noteOverwrite(overwrites, JSON.parse(entry.body), committedAt(entry));

  const inOrder = () => [...entries.values()].sort((a, b) => a.seq - b.seq);
  const lacking = inOrder().filter(({ seq }) => seq > kept);
  const withheld =
    cutAfter === undefined ? await supersededUnits(tx, lacking, overwrites) : cutUnits(lacking, landedThrough);
  for (const entry of withheld)
    entries.set(entry.seq, { ...entry, state: 'rejected', withheld: { bufferId, seq: entry.seq } });
  return inOrder();
};

export { recordUnits, withSentUnits };
