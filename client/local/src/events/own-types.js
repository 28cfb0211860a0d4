// @ts-check

/**
 * The type of the event that follows an erasure in its source. Its data has the erased `positions`, and may have
 * `upToVersion`. After a field erasure, it has the `redacted` events and their `fields` instead.
 */
const NOTICE = '_varve/ErasureNotice';
const MISSING = '_varve/Missing';

/**
 * @typedef {import('../varve-local.js').SeenEvent & {position: number, version: number}} LogEvent
 * @typedef {{source: string, upToVersion: number}} Expired
 * @typedef {{data?: string[], metadata?: string[], tagNames?: string[]}} ErasedFields
 * @typedef {{positions?: number[], upToVersion?: number, redacted?: {position: number}[], fields?: ErasedFields}} Removal
 *   the data of a notice, or an expiry
 */

const OWN_TYPES = new Set([NOTICE, '_varve/Erased', MISSING]);

/**
 * Whether an event is Varve's word of others that are gone, and nothing for an application's state.
 * @param {{type: string}} event
 */
const isOwnType = (event) => OWN_TYPES.has(event.type);

/**
 * Matches the events of one source that a notice or an expiry removes.
 * @param {Removal} gone
 */
function isRemovedBy({ positions, upToVersion = 0 }) {
  const listed = new Set(positions);
  return (/** @type {{position: number, version: number}} */ event) =>
    listed.has(event.position) || event.version <= upToVersion;
}

export { MISSING, isOwnType, isRemovedBy, NOTICE };
