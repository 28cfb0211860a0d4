// @ts-check
import { committedAt, CUT, UNCOMMITTED, unitsOf } from '../events/entries.js';
import { rowKey, Scope } from '../events/scope.js';
import { Coverage } from './coverage.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { StoreTransaction } from '../varve-local.js' */

// Decides which committed own events a device must not send again after a restore. They become rejected ones.

const CUT_PROBLEM = { code: CUT, detail: 'the log was restored to a point before this event' };
const SUPERSEDED_PROBLEM = {
  code: 'SUPERSEDED',
  detail: 'a restore has lost this event, and a key of its unit had a newer event before that',
};

/** @typedef {Map<string, number>} Overwrites by row key, the position of the newest event that this device does not resend */

/** @type {(overwrites: Overwrites, event: {source: string, key?: string}, position: number) => unknown} */
const noteOverwrite = (overwrites, event, position) =>
  event.key !== undefined && overwrites.set(rowKey(event), Math.max(position, overwrites.get(rowKey(event)) ?? 0));

/** @type {(entries: Entry[]) => Entry[][]} */
const liveUnits = (entries) => unitsOf(entries.filter(({ state }) => state === 'pending' || state === 'landed'));

/**
 * The units that had committed, with their problem.
 * @type {(entries: Entry[], landedThrough: number) => Entry[]}
 */
const cutUnits = (entries, landedThrough) =>
  liveUnits(entries)
    .filter((unit) => unit.some((entry) => entry.seq <= landedThrough || committedAt(entry) < UNCOMMITTED))
    .flatMap((unit) => unit.map((entry) => ({ ...entry, problem: CUT_PROBLEM })));

/**
 * The units that would overwrite a newer event, with their problem. An event that only resent ones have followed is not among them.
 * @type {(tx: StoreTransaction, entries: Entry[], overwrites: Overwrites) => Promise<Entry[]>}
 */
const supersededUnits = async (tx, entries, overwrites) => {
  const coverage = await Coverage.read(tx, [new Scope('', true)]);
  const visited = new Set();
  /** @type {Entry[]} */
  const rejected = [];
  for (const unit of liveUnits(entries).reverse()) {
    const members = [];
    for (const entry of [...unit].reverse()) {
      const [event, at] = [JSON.parse(entry.body), committedAt(entry)];
      const key = rowKey(event);
      // The rows have no tombstones, so a deletion shows only in that the key's newest own event is missing.
      if (event.key !== undefined && !visited.has(key) && coverage.at(event) >= at) {
        const row = await tx.get('rows', key);
        if (row ? row.bufferId !== entry.bufferId : !event.tombstone) overwrites.set(key, UNCOMMITTED);
      }
      if (at < UNCOMMITTED) visited.add(key);
      members.push({ entry, event, at, superseded: Number(overwrites.get(key)) > at });
    }
    if (!members.some(({ superseded }) => superseded)) continue;
    for (const { entry, event, at, superseded } of members) {
      noteOverwrite(overwrites, event, at);
      rejected.push({ ...entry, problem: SUPERSEDED_PROBLEM, superseded });
    }
  }
  return rejected;
};

export { noteOverwrite, cutUnits, supersededUnits };
