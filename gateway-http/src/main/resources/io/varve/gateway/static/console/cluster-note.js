// @ts-check
import { h } from './dom.js';

/**
 * A notice for views of the first cluster. Hidden unless the gateway has several.
 *
 * @param {EventTarget & {cluster: {clusters?: number} | null}} live
 * @param {AbortSignal} signal
 */
export function firstClusterNote(live, signal) {
  const note = h('div', { class: 'notice first-cluster' }, h('p', {},
    h('b', {}, 'This page shows the first of the gateway’s clusters.'), ' The chosen log may be in another one.'));
  const render = () => note.toggleAttribute('hidden', !live.cluster?.clusters);
  live.addEventListener('change', render, { signal });
  render();
  return note;
}
