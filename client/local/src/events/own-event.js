// @ts-check
import { partitionPoint } from '../collections.js';
import { committedAt } from './entries.js';
import { parseEvents } from './numbers.js';
/** @import { Entry } from './entries.js' */

/**
 * @typedef {object} Own an event of this device that views show on top of the log's. Immutable
 * @property {unknown} id the same through all its states, once it is stored
 * @property {number} order
 * @property {any} event of which applications get copies
 * @property {number} at the position from which a state includes it
 * @property {Entry} [entry] absent for an intent, a row of the replica, and until it is stored
 *
 * @typedef {Own & {entry: Entry}} OwnEntry
 * @typedef {{clientId: string, bufferId: string | null}} Origin this device's current buffer
 */

/** Events that are not stored yet have no sequence number, and follow all others. */
const FIRST_DRAFT_ORDER = 2 ** 50;

/** @type {(origin: Origin, event: {bufferId: string, clientSeq: number}) => number} */
const orderOf = (origin, { bufferId, clientSeq }) => (bufferId === origin.bufferId ? clientSeq : 0);

/** @type {(origin: Origin, entry: Entry, draft?: Own) => OwnEntry} */
const ownEntry = (origin, entry, draft) => {
  const { bufferId, seq, state } = entry;
  const event = draft ? Object.assign({}, draft.event) : parseEvents(entry.body);
  event.clientId = origin.clientId;
  event.bufferId = bufferId;
  event.clientSeq = seq;
  if (state === 'pending') event.pending = true;
  else if (state === 'rejected') Object.assign(event, { rejected: true, rejectedAt: entry.voidedAt });
  else if (entry.exact) event.position = entry.position;
  return { id: `${bufferId} ${seq}`, order: orderOf(origin, event), event, at: committedAt(entry), entry };
};

/** @type {(origin: Origin, row: any) => Own} */
const ownRow = (origin, row) => ({
  id: `${row.bufferId} ${row.clientSeq}`,
  order: orderOf(origin, row),
  event: row,
  at: row.position,
});

/**
 * Whether a value of the log is this own one, perhaps with erased fields.
 * @type {(own: any, logged: any) => boolean}
 */
const sameValue = (own, logged) => {
  if (logged === null) return own !== undefined;
  if (Object(own) !== own || Object(logged) !== logged) return own === logged;
  const names = Object.keys(logged);
  return names.length === Object.keys(own).length && names.every((name) => sameValue(own[name], logged[name]));
};

/**
 * Whether an event of the log is this own one. Its origin alone does not prove that: a copy of the store may have used the
 * number. If the comparison errs, the push's response corrects it.
 * @type {(own: any, event: any) => boolean}
 */
const sameEvent = (own, event) =>
  ['source', 'type', 'key', 'tombstone', event.dataBase64 === undefined ? 'data' : 'dataBase64'].every((field) =>
    sameValue(own[field], event[field]),
  );

/**
 * Updates a list that is sorted by `order`, and returns the lowest index that changed.
 * @type {(list: Own[], before: Own | undefined, after: Own | undefined) => number}
 */
const replaceInOrder = (list, before, after) => {
  const from = before
    ? list.indexOf(
        before,
        partitionPoint(list, ({ order }) => order < before.order),
      )
    : Infinity;
  if (before && after && !(list[from - 1]?.order > after.order || list[from + 1]?.order < after.order)) {
    list[from] = after;
    return from;
  }
  if (before) list.splice(from, 1);
  const to = after ? partitionPoint(list, ({ order }) => order <= after.order) : Infinity;
  if (after) list.splice(to, 0, after);
  return Math.min(from, to);
};

export { FIRST_DRAFT_ORDER, orderOf, ownEntry, ownRow, sameEvent, replaceInOrder };
