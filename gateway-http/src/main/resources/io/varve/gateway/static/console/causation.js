// @ts-check
// An event's cause, and the events that share its correlation id.
import { h, label, link, replace } from './dom.js';
import { eventList } from './events.js';
import { createCommand, fieldFilter } from './indexes.js';

/**
 * @typedef {import('./indexes.js').Index} Index
 * @typedef {{position: number, source: string, type: string, id?: string, clientId?: string, metadata?: Record<string, unknown> | null}} LogEvent
 * @typedef {{api: import('./api.js').Api, signal: AbortSignal}} Context
 * @typedef {Context & {event: LogEvent, log: string, indexes: Promise<Index[]>}} Lookup
 */

const MAX_EVENTS = 20;
const LOG_AND_POSITION = /^([\w.-]{1,128})@([1-9]\d{0,18})$/;

/** @param {unknown} value */
const idOf = (value) => (typeof value === 'string' || Number.isSafeInteger(value) ? String(value) : '');

/** @param {LogEvent} event */
const isStored = (event) => event.type !== '_varve/Missing';

/** @param {LogEvent} event */
const isImported = (event) => event.clientId === 'varve-import';

/** @param {unknown[]} words */
const note = (...words) => h('p', { class: 'fine' }, words);

/** @param {Error} error */
const failure = (error) => note(label(`Cannot look it up: ${error.message}`));

/**
 * Finds an index of exactly one field for all types: any other would miss events, or find unrelated ones.
 *
 * @param {Lookup} lookup
 * @param {(field: import('./indexes.js').IndexField) => unknown} isWanted
 */
async function indexOf({ indexes }, isWanted) {
  return (await indexes).find(({ state, fields, ignoreCase }) => state !== 'dropping' && !ignoreCase && fields.every((one) => isWanted(one) && !one.types));
}

/**
 * @param {Lookup} lookup
 * @param {Index} index
 * @param {string} value
 * @param {object} [range]
 * @returns {Promise<{events: LogEvent[], more: boolean}>}
 */
function search({ api, signal }, index, value, range) {
  return api.get('events', { filter: JSON.stringify(fieldFilter(index.name, value)), limit: MAX_EVENTS, ...range }, { signal });
}

/**
 * Links to the event that an id names.
 *
 * @param {Lookup} lookup
 * @param {string} id an event id, or LOG@POSITION
 */
async function eventNamed(lookup, id) {
  const index = await indexOf(lookup, (field) => field.id);
  const [, log, position] = LOG_AND_POSITION.exec(id) ?? [];
  // An id may look like a position. Ids need not be unique, and a cause precedes its effect.
  const found = index && (index.state === 'ready' || !log) && (await search(lookup, index, id, { order: 'desc', before: lookup.event.position })).events.find(isStored);
  if (found) return h('a', { href: `#/event/${found.position}` }, label(found.type), ' of ', label(found.source), `, at position ${found.position}`);
  if (log && isImported(lookup.event)) return [label(id), note('That position is from before this event was imported.')];
  if (log) return h('a', { href: `${log === lookup.log ? '' : `?log=${log}`}#/event/${position}` }, `event ${position} of the log ${log}`);
  return index
    ? [label(id), note('No earlier event of this log has that id. It may be in another log, erased or expired.')]
    : [label(id), note('To find events by their id, create an index:'), createCommand('id --id', lookup.log)];
}

/** @param {Lookup} lookup */
async function cause(lookup) {
  const id = idOf(lookup.event.metadata?.causationId);
  return id ? h('section', { class: 'cause' }, h('h2', {}, 'Caused by'), await eventNamed(lookup, id).catch(failure)) : null;
}

/**
 * Lists the events with a correlation id; null if there are none.
 *
 * @param {Lookup} lookup
 * @param {string} id
 * @param {boolean} explain whether to say that the index is missing
 */
async function correlatedEvents(lookup, id, explain) {
  const index = await indexOf(lookup, (field) => field.metadata === '/correlationId');
  if (!index) return explain ? [note('To list the events that share it, create an index:'), createCommand('correlationId --metadata /correlationId', lookup.log)] : null;
  const { events, more } = await search(lookup, index, id);
  if (!events.some(isStored)) return null;
  return [eventList(events), more && note(h('a', { href: link('indexes', { index: index.name, value: id, order: 'asc' }) }, 'Show all'))];
}

/** @param {Lookup} lookup */
async function correlation(lookup) {
  const { event, log } = lookup;
  const carried = idOf(event.metadata?.correlationId);
  // An import changes positions, so this one may name another event's chain.
  if (!carried && !event.id && isImported(event)) return null;
  // The first event of a chain carries no correlation id: it is named by it. Most events start no chain, and show nothing.
  const id = carried || event.id || `${log}@${event.position}`;
  const list = await correlatedEvents(lookup, id, carried !== '').catch((error) => carried && failure(error));
  return list ? h('section', { class: 'correlated' }, h('h2', {}, carried ? 'Same correlation id' : 'Led to'), note('In this log, with the correlation id ', label(id), '.'), list) : null;
}

/**
 * @param {LogEvent} event
 * @param {Context} context
 */
export function causation(event, { api, signal }) {
  const element = h('div', { class: 'causation' });

  async function load() {
    const log = await api.logName();
    const lookup = { api, signal, event, log, indexes: api.get('indexes', {}, { signal }).then(({ indexes }) => indexes) };
    replace(element, await Promise.all([cause(lookup), correlation(lookup)]));
  }

  load().catch((error) => replace(element, failure(error)));
  return element;
}
