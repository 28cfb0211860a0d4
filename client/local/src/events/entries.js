// @ts-check
import { groupBy } from '../collections.js';
import { utf8Length } from '../encoding.js';
import { uuid } from '../runtime.js';

/**
 * @typedef {object} Entry one buffered event. Immutable
 * @property {number} seq its sequence number in the buffer, contiguous from 1
 * @property {string} bufferId
 * @property {string} source
 * @property {string} body the event as JSON, the same on every attempt
 * @property {'pending' | 'landed' | 'rejected' | 'void'} state `landed` is committed
 * @property {number} [position] where it committed; an upper bound unless `exact`
 * @property {boolean} [exact]
 * @property {number} [seenAt] a read has shown that it committed at or before this position
 * @property {any} [problem] why it was rejected
 * @property {number} [voidedAt] the head when a void took the number of this rejected event
 * @property {boolean} [superseded] it was rejected, and its key has a newer event
 * @property {{bufferId: string, seq: number, position?: number | undefined}} [withheld] a restore has removed it from there. The
 *   log's events after the `position` of a cut are newer
 * @property {number} [overwrittenAt] where a reducer has last seen another writer's event for its key
 * @property {{id: string, index: number, size: number}} [unit]
 * @property {any} [intent]
 * @property {string[]} [gateways] whose log it is for, when the buffer may be another log's
 *
 * @typedef {Omit<Entry, 'seq' | 'bufferId' | 'state'>} NewEntry
 */

/**
 * The entry after a push has covered its number. A rejected one went out as a void, and stays.
 * @type {(entry: Entry, positions: Map<number, number>, head: number) => Entry}
 */
const afterPush = (entry, positions, head) => {
  if (entry.exact || entry.voidedAt !== undefined) return entry;
  if (entry.state === 'rejected') return { ...entry, voidedAt: head };
  const position = positions.get(entry.seq) ?? 0;
  if (position === 0 && entry.state === 'landed') return entry;
  return { ...entry, state: 'landed', exact: position > 0, position: position || head };
};

/** @type {(entry: Entry) => Entry} */
const asUnsent = (entry) => {
  const unsent = { ...entry, state: entry.state === 'landed' ? 'pending' : entry.state };
  for (const field of /** @type {const} */ (['position', 'exact', 'seenAt', 'voidedAt'])) delete unsent[field];
  return unsent;
};

/**
 * The entries that go into a new buffer: those that the log lacks.
 * @type {(entries: Iterable<Entry>, landedThrough: number) => Entry[]}
 */
const movable = (entries, landedThrough) =>
  [...entries]
    .filter(({ state, seq }) => state === 'rejected' || (state !== 'void' && seq > landedThrough))
    .map(asUnsent);

/** The problem of an event that the operator's restore has removed on purpose. */
const CUT = 'CUT_BY_RESTORE';

/** The position of an own event that is not known to have committed: after all others. */
const UNCOMMITTED = Infinity;

/**
 * The position from which a state includes the entry.
 * @param {Entry} entry
 */
const committedAt = ({ state, position = UNCOMMITTED, seenAt = UNCOMMITTED }) =>
  state === 'rejected' ? UNCOMMITTED : Math.min(position, seenAt);

/**
 * Whether a committed event is newer than a rejected entry of the same source and key.
 * @type {(event: any, entry: Entry) => boolean}
 */
const supersedes = (event, { voidedAt = UNCOMMITTED, withheld, bufferId, seq }) =>
  event?.position > (withheld?.position ?? voidedAt) || (event?.bufferId === bufferId && event.clientSeq > seq);

/**
 * Groups entries by unit. One without a unit is a group of its own.
 * @param {Entry[]} entries
 */
const unitsOf = (entries) => [...groupBy(entries, ({ unit, seq }) => unit?.id ?? seq).values()];

/** @param {Entry[]} run */
const pendingUnits = (run) => unitsOf(run.filter(({ state }) => state === 'pending'));

/**
 * False if a released tab has rejected, discarded or retried only part of the unit.
 * @param {Entry[]} members
 */
const isWholeUnit = (members) =>
  members.every(
    ({ unit, seq }, i) => !unit || (unit.size === members.length && unit.index === i && seq === members[0].seq + i),
  );

/** @type {(entries: NewEntry[]) => NewEntry[]} */
const asUnit = (entries) => {
  if (entries.length === 1) return entries;
  const id = uuid();
  return entries.map((entry, index) => ({ ...entry, unit: { id, index, size: entries.length } }));
};

/**
 * An event's size in a push, with its sequence number.
 * @param {string} body
 */
const pushedBytes = (body) => utf8Length(body) + 40;

export {
  CUT,
  UNCOMMITTED,
  afterPush,
  asUnsent,
  movable,
  committedAt,
  supersedes,
  unitsOf,
  pendingUnits,
  isWholeUnit,
  asUnit,
  pushedBytes,
};
