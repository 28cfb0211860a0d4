// @ts-check
import { parseEvents, seenEvent } from './numbers.js';

/**
 * @typedef {object} IntentSeed what a buffered event carries if it is an intent
 * @property {string} id
 * @property {number} created
 * @property {string} [source] where it shows while it is pending
 * @property {string} [key]
 * @property {string} [buildsOn]
 *
 * @typedef {object} IntentProgress
 * @property {string} type
 * @property {string} [body] the pushed event as JSON; absent once it is erased
 * @property {string} bufferId
 * @property {number} seq
 * @property {'pending'|'accepted'|'refused'|'unknown'} state
 * @property {string} [log] the identity of the log that the positions below belong to
 * @property {number} [position] of the intent
 * @property {number} [verdictAt] the position of its verdict
 * @property {number} [events] how many decided events stand before the verdict
 * @property {number} [seenAt] the position of the first decided event in `source`
 * @property {number} [coveredAt] a state at this position has all decided events
 * @property {boolean} [replaced] a cached state has the decided events
 * @property {boolean} [doomed] it builds on a refused intent
 * @property {boolean} [doubted] its verdict may have been missed, so the gateway must be asked
 * @property {boolean} [awaitsGrants] it is accepted, but the grants may lack its shares
 * @property {boolean} [forgotten] it is kept only until its source shows the decided events
 * @property {string} [reason]
 * @property {unknown} [details]
 * @property {object} [problem] why its push was refused
 *
 * @typedef {IntentSeed & IntentProgress} IntentRecord an intent as a store keeps it
 * @typedef {[id: string, fields: Record<string, unknown> | null]} IntentChange null removes a field, or the whole record
 * @typedef {{seq: number, bufferId: string, body: string, intent: IntentSeed}} IntentEntry
 */

/** Each decided event has this tag, followed by the id of its intent. */
const INTENT_TAG = '_varve/intent:';

/** @param {string} clientId */
const verdictSource = (clientId) => `_varve/verdicts/${clientId}`;

/**
 * The id of the intent that an event was decided for, if any.
 * @param {{tags?: readonly string[] | undefined}} event
 */
const decidedFor = (event) => event.tags?.find((tag) => tag.startsWith(INTENT_TAG))?.slice(INTENT_TAG.length);

/**
 * @param {IntentEntry} entry
 * @returns {IntentRecord}
 */
const intentRecord = ({ intent, body, bufferId, seq }) => ({
  ...intent,
  type: JSON.parse(body).type,
  body,
  bufferId,
  seq,
  state: 'pending',
});

/**
 * A copy of the record with these fields.
 * @param {IntentRecord} record
 * @param {Record<string, unknown>} fields
 */
const changedIntent = (record, fields) =>
  /** @type {IntentRecord} */ (
    Object.fromEntries(Object.entries({ ...record, ...fields }).filter(([, value]) => value !== null))
  );

/**
 * Applies changes to records by id. A change of an unknown intent is ignored.
 * @param {Map<string, IntentRecord>} records
 * @param {IntentChange[]} changes
 */
function applyIntentChanges(records, changes) {
  for (const [id, fields] of changes) {
    const record = records.get(id);
    if (record === undefined) continue;
    if (fields === null) records.delete(id);
    else records.set(id, changedIntent(record, fields));
  }
}

/** @param {IntentRecord} record */
const pushedEvent = ({ body }) => (body === undefined ? {} : parseEvents(body));

/**
 * So a project that an intent creates is always among either the pending intents or the shares.
 * @param {IntentRecord} record
 */
const publicState = ({ state, awaitsGrants }) => (awaitsGrants ? 'pending' : state);

/**
 * The intent as applications get it.
 * @param {IntentRecord} record
 */
function publicIntent(record) {
  const { id, type, source, key, buildsOn, created, reason, details, problem, verdictAt = 0, events = 0 } = record;
  const state = publicState(record);
  const positions = state === 'accepted' ? Array.from({ length: events }, (_, i) => verdictAt - events + i) : undefined;
  const intent = {
    id,
    type,
    data: seenEvent(pushedEvent(record)).data,
    source,
    key,
    buildsOn,
    created,
    state,
    reason,
    details,
    problem,
    positions,
  };
  Object.defineProperty(intent, 'pendingMs', {
    get: () => (state === 'pending' ? Math.max(0, Date.now() - created) : undefined),
  });
  return Object.freeze(intent);
}

/**
 * The event that stands for the intent in its source until the decided events are there.
 * @param {IntentRecord} record
 * @param {string} clientId
 */
function wishEvent(record, clientId) {
  const { id, source, key, bufferId, seq } = record;
  return {
    ...pushedEvent(record),
    source,
    ...(key !== undefined && { key }),
    clientId,
    bufferId,
    clientSeq: seq,
    pending: true,
    intent: id,
  };
}

/**
 * Whether a state still shows the intent.
 * @param {IntentRecord} record
 * @param {number} position of the state; negative if it has nothing of the log
 * @param {string | null} log the identity of the log
 */
function isWished({ state, doomed, body, replaced, log: of, seenAt = Infinity, coveredAt = Infinity }, position, log) {
  if (state === 'refused' || doomed || body === undefined) return false;
  if (of !== log) return state === 'pending';
  return position < 0 ? !replaced && coveredAt > 0 : position < Math.min(seenAt, coveredAt);
}

export {
  verdictSource,
  decidedFor,
  intentRecord,
  changedIntent,
  applyIntentChanges,
  publicState,
  publicIntent,
  wishEvent,
  isWished,
};
