// @ts-check
import { invalid } from '../errors.js';
import { eventBody, name } from '../events/event-body.js';
import { uuid } from '../runtime.js';
/** @import { IntentSeed } from '../events/intent-record.js' */

const INTENT_FIELDS = ['type', 'data', 'source', 'key', 'buildsOn', 'metadata'];

/**
 * @param {any} buildsOn an intent or its id
 * @returns {string}
 */
function parentId(buildsOn) {
  const id = typeof buildsOn === 'string' ? buildsOn : buildsOn?.id;
  if (typeof id === 'string' && /^[\w-]{1,64}$/.test(id)) return id;
  throw invalid('buildsOn', 'buildsOn must be an intent, or its id: 1 to 64 characters of A-Za-z0-9_-');
}

/** @param {any} metadata */
function checkIntentMetadata(metadata) {
  if (Object.prototype.toString.call(metadata) !== '[object Object]')
    throw invalid('metadata', "an intent's metadata must be a JSON object");
  for (const reserved of ['_varve', 'buildsOn']) {
    if (reserved in metadata) throw invalid(`metadata.${reserved}`, `metadata.${reserved} is set by Varve`);
  }
}

/**
 * Checks what `intend()` was given. Returns the JSON to push, and what the device keeps beside it.
 * @param {string} source the client's source of intents
 * @param {any} wish
 * @param {any} limits of the log
 */
function intentBody(source, wish, limits) {
  if (wish === null || typeof wish !== 'object') throw invalid('intent', 'an intent is an object with at least a type');
  for (const field of Object.keys(wish)) {
    if (!INTENT_FIELDS.includes(field))
      throw invalid(field, `an intent has no field '${field}'; it has ${INTENT_FIELDS.join(', ')}`);
  }
  if (wish.key !== undefined && wish.source === undefined)
    throw invalid('key', 'key says where in a source the intent shows, so it needs source');
  if (wish.metadata !== undefined) checkIntentMetadata(wish.metadata);
  /** @type {import('../events/intent-record.js').IntentSeed} */
  const seed = { id: uuid(), created: Date.now() };
  if (wish.source !== undefined) seed.source = name(wish.source, 'source', limits);
  if (wish.key !== undefined) seed.key = name(wish.key, 'key', limits);
  if (wish.buildsOn !== undefined) seed.buildsOn = parentId(wish.buildsOn);
  const event = {
    id: seed.id,
    type: wish.type,
    data: wish.data,
    metadata: { ...wish.metadata, buildsOn: seed.buildsOn },
  };
  return { seed, body: eventBody(source, event, limits) };
}

export { intentBody };
