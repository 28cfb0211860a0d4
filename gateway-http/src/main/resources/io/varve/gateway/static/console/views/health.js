// @ts-check
// For operators: warnings, the nodes, their subscribers, and what was done to the cluster.
import { firstClusterNote } from '../cluster-note.js';
import { bytes, duration, grouped, h, label, replace, time } from '../dom.js';
import { table } from '../table.js';
import { warnings } from '../warnings.js';

const DOCTOR_INTERVAL_MS = 30_000;
const RECORDS_LOG = 'default';
const RECORDS = ['members', 'access', 'administration', 'backups', 'restores'];

/**
 * @param {import('../warnings.js').NodeFigures} node
 * @param {number} nowMs
 */
function nodeRow(node, nowMs) {
  /** @param {number | undefined} seconds */
  const since = (seconds) => (seconds ? duration(nowMs - seconds * 1000) : '–');
  return [label(node.id || node.address), label(node.version || '–'), since(node.startedSeconds), bytes(node.storeBytes), bytes(node.freeBytes)];
}

/** @param {{position: number, type: string, recorded: string, key?: string, data?: {request?: string}, metadata?: {by?: string}}} event */
function actRow(event) {
  return [
    h('a', { href: `?log=${RECORDS_LOG}#/event/${event.position}` }, label(event.type)),
    label(event.data?.request ?? (event.key === 'last' ? '' : event.key ?? '')),
    label(event.metadata?.by ?? '–'),
    time(event.recorded),
  ];
}

/** @param {{severity: string, check: string, node: string, seen: string, todo: string}} finding */
function findingNotice({ severity, check, node, seen, todo }) {
  return h('div', { class: severity === 'problem' ? 'notice bad' : 'notice' },
    h('p', {}, h('b', {}, label(`${check}${node && ` of ${node}`}: ${seen}.`)), ' ', label(todo)));
}

/** @param {{api: import('../api.js').Api, live: EventTarget & {stats: any, cluster: any}, signal: AbortSignal, fail: Function}} context */
export function show({ api, live, signal, fail }) {
  const advice = h('div', { class: 'warnings' });
  const doctor = h('div', { class: 'findings' });
  const [figures, subscribers, acts] = ['nodes', 'subscribers', 'acts'].map((name) => h('div', { class: `card ${name}` }));

  function render() {
    /** @type {{nodes: import('../warnings.js').NodeFigures[], atMs: number}} */
    const { nodes, atMs } = live.stats ?? { nodes: [], atMs: 0 };
    replace(advice, warnings(nodes, atMs / 1000).map(([what, remedy]) =>
      h('div', { class: 'notice bad' }, h('p', {}, h('b', {}, what), ' ', remedy))));
    replace(figures, table(['Node', 'Version', 'Up', 'Data in files', 'Disk free'], nodes.map((node) => nodeRow(node, atMs)),
      live.stats ? 'The gateway knows no node’s figures: see its setting "admin".' : 'Not known yet.'));
    const lags = nodes.flatMap((node) => Object.entries(node.subscribers).map(([name, lag]) => ({ name, lag, node })));
    replace(subscribers, table(['Subscriber', 'Node', 'Positions behind'],
      lags.sort((a, b) => b.lag - a.lag).map(({ name, lag, node }) => [label(name), label(node.id), grouped(lag)]), 'Nobody subscribes.'));
  }

  async function load() {
    try {
      const filter = JSON.stringify({ anyOf: RECORDS.map((name) => ({ source: `_varve/${name}` })) });
      const { events } = await api.get('events', { log: RECORDS_LOG, filter, order: 'desc', limit: 50 }, { signal });
      replace(acts, table(['What', 'About', 'By', 'When'], events.map(actRow), 'No members, tokens or backups so far.'));
    } catch (error) {
      if (!signal.aborted) replace(acts, fail(error, load));
    }
  }

  async function diagnose() {
    try {
      /** @type {{findings: Parameters<typeof findingNotice>[0][]}} */
      const { findings } = await api.get('doctor', { log: '' }, { signal });
      replace(doctor, findings.filter(({ severity }) => severity !== 'ok').map(findingNotice));
    } catch (error) {
      if (!signal.aborted) replace(doctor, fail(error));
    }
    if (!signal.aborted) setTimeout(diagnose, DOCTOR_INTERVAL_MS);
  }

  live.addEventListener('change', render, { signal });
  render();
  load();
  diagnose();
  return {
    title: 'Health',
    element: h('div', {}, firstClusterNote(live, signal), doctor, advice,
      h('p', { class: 'fine' }, 'Groups and moves are checked only in the logs that the gateway’s token covers.'), figures, h('h2', {}, 'Subscriptions'), subscribers, h('h2', {}, 'Administration, newest first'), acts),
  };
}
