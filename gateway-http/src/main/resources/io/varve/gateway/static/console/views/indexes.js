// @ts-check
// The field indexes of the chosen log, and a search by any of them.
import { field, grouped, h, label, link, replace } from '../dom.js';
import { createCommand, fieldFilter } from '../indexes.js';
import { table } from '../table.js';
import { pagedEvents, position } from './log.js';

/**
 * @typedef {import('../indexes.js').Index} Index
 * @typedef {{api: import('../api.js').Api, live: unknown, query: URLSearchParams, signal: AbortSignal, go: (hash: string) => void, fail: Function}} Context
 */

const REFRESH_MS = 1000;

/** @param {import('../indexes.js').IndexField} indexField */
function fieldText({ data, metadata, id, types }) {
  const place = id ? 'event id' : data === undefined ? `metadata ${metadata}` : `data ${data}`;
  return types ? `${place} of ${types.join(' or ')}` : place;
}

/** @param {Index} index */
function stateOf({ name, state, remainingPositions, totalPositions }) {
  if (state === 'ready') return state;
  const percent = Math.floor(100 * (1 - remainingPositions / Math.max(1, totalPositions)));
  return h('span', {}, `${state}, ${percent}% `, h('progress', { max: 100, value: percent, 'aria-label': `Progress of ${name}` }));
}

/** @param {Index} index */
function row(index) {
  const examples = index.unindexablePositions.map((at, i) => [i === 0 ? ', newest at ' : ', ', h('a', { href: `#/event/${at}` }, at)]);
  return [
    index.name,
    label(index.fields.map(fieldText).join(', ') + (index.ignoreCase ? ', ignoring case' : '')),
    stateOf(index),
    grouped(index.indexedEvents),
    h('span', {}, grouped(index.unindexableEvents), examples),
  ];
}

/** @param {Context} context */
function searchForm({ query, go }) {
  const index = h('select', { required: true });
  const value = h('input', { type: 'text', required: true, value: query.get('value') ?? '', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' });
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    go(link('indexes', { index: index.value, value: value.value }));
  };
  const element = h('form', { class: 'row', hidden: true, onsubmit },
    field('Index', index).element, field('Value', value).element, h('button', { type: 'submit', class: 'button primary' }, 'Search'));

  /** @param {string[]} names */
  function offer(names) {
    // Replacing the options would close the open list.
    if (names.join() === [...index.options].map((option) => option.value).join()) return;
    const chosen = index.value || query.get('index');
    replace(index, names.map((name) => h('option', { selected: name === chosen }, name)));
    element.hidden = names.length === 0;
  }

  return { element, offer, focus: () => value.focus() };
}

/** @param {Context} context */
function searchResults(context) {
  const { query } = context;
  const index = query.get('index');
  const value = query.get('value');
  if (!index || !value) return { element: null, keys: {} };
  const order = query.get('order') === 'asc' ? 'asc' : 'desc';
  /** @param {object} page */
  const to = (page) => link('indexes', { index, value, order, ...page });
  return pagedEvents({ ...context, filter: fieldFilter(index, value), order, before: position(query.get('before')), after: position(query.get('after')), to });
}

/** @param {Context} context */
export function show(context) {
  const { api, signal, fail } = context;
  const list = h('div', { class: 'card' });
  const form = searchForm(context);
  const results = searchResults(context);
  let shown = '';

  async function load() {
    try {
      /** @type {{indexes: Index[]}} */
      const { indexes } = await api.get('indexes', {}, { signal });
      // Redrawing takes the focus and the selection away.
      if (JSON.stringify(indexes) !== shown) {
        shown = JSON.stringify(indexes);
        form.offer(indexes.filter(({ state }) => state === 'ready').map(({ name }) => name));
        replace(list, indexes.length > 0
          ? table(['Index', 'Fields', 'State', 'Events with a value', 'Unindexable'], indexes.map(row), '')
          : h('div', { class: 'pad' }, h('p', {}, 'This log has no indexes. Create one to find events by a value in their data:'), createCommand('invoice --data /invoice', await api.logName())));
      }
      setTimeout(load, REFRESH_MS);
    } catch (error) {
      shown = '';
      if (!signal.aborted) replace(list, fail(error, load));
    }
  }

  load();
  return { title: 'Indexes', element: h('div', { class: 'indexes' }, list, form.element, results.element), keys: Object.assign(results.keys, { f: form.focus }) };
}
