// @ts-check
import { h } from './dom.js';

/**
 * A table that becomes a list of cards on a narrow screen.
 *
 * @param {string[]} headings
 * @param {unknown[][]} rows the first cell names its row
 * @param {string} whenEmpty
 */
export function table(headings, rows, whenEmpty) {
  if (rows.length === 0) return h('p', { class: 'fine pad' }, whenEmpty);
  return h('table', { class: 'responsive' },
    h('thead', {}, h('tr', {}, headings.map((name) => h('th', { scope: 'col' }, name)))),
    h('tbody', {}, rows.map(([first, ...others]) => h('tr', {},
      h('th', { scope: 'row' }, first),
      others.map((cell, i) => h('td', { 'data-name': headings[i + 1] }, cell))))));
}
