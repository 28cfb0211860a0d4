// @ts-check
// The pending timers of the chosen log, or of one source.
import { h, label, link, replace, time } from '../dom.js';
import { preview } from '../events.js';
import { table } from '../table.js';

/** @typedef {{api: import('../api.js').Api, query: URLSearchParams, signal: AbortSignal, fail: Function}} Context */

const PAGE = 100;

/** @param {{source: string, name: string, due: string, event: {type: string}}} timer */
function row({ source, name, due, event }) {
  return [time(due), h('a', { href: link('source', { source }) }, label(source)), label(name), label(event.type), preview(event)];
}

/**
 * @param {Context} context
 * @param {string} source empty for all
 * @param {string | null} whenEmpty null to show nothing then
 */
export function pendingTimers({ api, query, signal, fail }, source, whenEmpty) {
  const element = h('div', { class: 'timers' });

  async function load() {
    try {
      const after = whenEmpty === null ? '' : (query.get('after') ?? '');
      const { timers, more, next } = await api.get('timers', { source: source || undefined, after: after || undefined, limit: PAGE }, { signal });
      if (timers.length === 0 && whenEmpty === null) return;
      replace(element,
        h('div', { class: 'card' }, table(['Timer due', 'Source', 'Name', 'Type', 'Data'], timers.map(row), whenEmpty ?? '')),
        more ? h('nav', { class: 'pager row', 'aria-label': 'Pages of timers' }, h('a', { class: 'button', href: link('timers', { source, after: next }) }, 'Later timers →')) : null);
    } catch (error) {
      if (!signal.aborted) replace(element, fail(error, load));
    }
  }

  load();
  return element;
}

/** @param {Context} context */
export function show(context) {
  return { title: 'Timers', element: pendingTimers(context, context.query.get('source') ?? '', 'No timer is pending.') };
}
