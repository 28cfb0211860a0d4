// @ts-check
// The logs that the gateway serves, with their sizes and rates. A click chooses the log that the other views show.
import { bytes, digits, field, grouped, h, label, link, replace, short } from '../dom.js';
import { table } from '../table.js';

const EVERY_MS = 3000;
const MOST_SHOWN = 200;

/** @typedef {{log: string, head: number, bytes: number, movedTo?: string}} Log */

/** @param {{api: import('../api.js').Api, query: URLSearchParams, signal: AbortSignal, fail: Function}} context */
export function show({ api, query, signal, fail }) {
  const list = h('div', { class: 'card logs' });
  const problem = h('div');
  /** @type {Map<string, number>} */
  let heads = new Map();
  let askedAt = 0;

  /**
   * @param {Log} log
   * @param {string} chosen
   */
  function row({ log, head, bytes: size, movedTo }, chosen) {
    if (movedTo) return [[label(log), ` (moved to cluster ${movedTo})`], digits(head), '–', '–'];
    const before = heads.get(log);
    const rate = before === undefined ? '–' : short(((head - before) * 1000) / (performance.now() - askedAt));
    const name = h('a', { href: `?log=${log}#/log`, 'data-log': log }, label(log));
    return [[name, log === chosen && ' (chosen)'], digits(head), bytes(size), rate];
  }

  async function load() {
    try {
      /** @type {{own: string, logs: Log[]}} */
      const { own, logs } = await api.get('logs', { prefix: query.get('prefix') }, { signal });
      const focused = list.contains(document.activeElement) && document.activeElement?.getAttribute('data-log');
      replace(problem);
      replace(list, table(['Log', 'Head', 'Size', 'Events/s'], logs.slice(0, MOST_SHOWN).map((log) => row(log, api.log || own)), 'The gateway serves no such log to this client.'),
        logs.length > MOST_SHOWN && h('p', { class: 'fine pad' }, `The first ${MOST_SHOWN} of ${grouped(logs.length)}.`));
      if (focused) list.querySelector(`[data-log="${focused}"]`)?.focus();
      heads = new Map(logs.map(({ log, head }) => [log, head]));
      askedAt = performance.now();
    } catch (error) {
      if (!signal.aborted) replace(problem, fail(error));
    }
    if (!signal.aborted) setTimeout(load, EVERY_MS);
  }

  const prefix = h('input', { type: 'search', value: query.get('prefix') ?? '', spellcheck: 'false' });
  prefix.addEventListener('change', () => location.assign(link('logs', { prefix: prefix.value.trim() })));
  load();
  return { title: 'All logs', element: h('div', { class: 'client-list' }, field('Name begins with', prefix).element, problem, list) };
}
