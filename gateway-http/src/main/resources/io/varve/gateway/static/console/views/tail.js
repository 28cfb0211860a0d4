// The log as it grows.
import { digits, grouped, h, link, replace, setText, short } from '../dom.js';
import { eventRow, hidesSystem, isSystem, moveRow, systemSwitch } from '../events.js';
import { filterForm, queryOf } from '../filter.js';

const MOST = 500;
const RATE_MS = 5000;

export function show({ api, query, signal, go, fail }) {
  const text = query.get('filter') ?? '';
  const from = /^\d{1,19}$/.test(query.get('after') ?? '') ? query.get('after') : 'head';
  const system = query.get('system');
  const form = filterForm({ text, apply: (filter) => go(link('tail', { filter, system })) });
  const hides = hidesSystem(query, form.filter);
  const state = h('span', { class: 'state', 'data-state': 'connecting', role: 'status' }, 'connecting');
  const rate = h('b', {}, '–');
  const count = h('b', {}, '0');
  const at = h('b', {}, '–');
  const list = h('ol', { class: 'events', 'aria-label': 'Newest events' });
  const empty = h('p', { class: 'empty card fine' }, 'Connecting …');
  const problem = h('div');
  const pauseButton = h('button', { type: 'button', class: 'button primary', onclick: pause, 'aria-pressed': 'false' });
  const held = h('span', { class: 'fine', role: 'status' });

  let paused = false;
  let waiting = [];
  const eventOfRow = new WeakMap();
  let dropped = 0;
  let seen = 0;
  let arrivals = [];
  let frame = 0;
  let current = 'connecting';

  function pause() {
    paused = !paused;
    pauseButton.setAttribute('aria-pressed', String(paused));
    tell();
    if (!paused) draw();
  }

  // Many events may come within one frame: they are drawn together, and only as many as are kept.
  function draw() {
    cancelAnimationFrame(frame);
    frame = requestAnimationFrame(() => {
      if (paused) return;
      if (dropped) {
        // What was left out stood between what is shown and what comes: say so where it was.
        list.prepend(h('li', { class: 'gap' }, `${grouped(dropped)} events came meanwhile and are not kept here; the log has them.`));
        dropped = 0;
      }
      const rows = waiting.map((event) => {
        const row = eventRow(event);
        eventOfRow.set(row, { source: event.source, position: event.position, version: event.version });
        return row;
      }).reverse();
      waiting = [];
      if (rows.length) {
        const top = list.getBoundingClientRect().top;
        const reading = top < 0;
        const height = list.offsetHeight;
        list.prepend(...rows);
        while (list.children.length > MOST) list.lastElementChild.remove();
        // Whoever has scrolled down to read keeps what they read in place.
        if (reading && CSS.supports('overflow-anchor', 'auto') === false) scrollBy(0, list.offsetHeight - height);
        for (const row of rows) row.classList.add('new');
      }
      empty.hidden = list.children.length > 0;
      tell();
    });
  }

  function forget({ source, data: { positions, upToVersion = 0, redacted = [] } }) {
    const listed = new Set([...positions, ...redacted.map(({ position }) => position)]);
    const isErased = (event) => event?.source === source && (listed.has(event.position) || event.version <= upToVersion);
    waiting = waiting.filter((event) => !isErased(event));
    for (const row of [...list.children]) if (isErased(eventOfRow.get(row))) row.remove();
  }

  function tell() {
    setText(pauseButton, paused ? 'Resume' : 'Pause');
    setText(held, paused ? `paused; ${grouped(waiting.length + dropped)} ${waiting.length + dropped === 1 ? 'event waits' : 'events wait'}` : '');
    setText(count, grouped(seen));
    const now = performance.now();
    arrivals = arrivals.filter((arrival) => now - arrival.at < RATE_MS);
    if (current === 'connecting' && seen === 0) setText(rate, '–');
    else setText(rate, `${short(arrivals.reduce((all, arrival) => all + arrival.n, 0) / (RATE_MS / 1000))}/s`);
  }

  function shows(name, words) {
    current = name;
    state.dataset.state = name;
    setText(state, words);
  }

  const on = {
    event(event) {
      setText(at, digits(event.position));
      if (hides && isSystem(event.source)) return;
      if (event.type === '_varve/ErasureNotice') forget(event);
      seen++;
      const now = performance.now();
      const last = arrivals.at(-1);
      if (last && now - last.at < 100) last.n++;
      else arrivals.push({ at: now, n: 1 });
      waiting.push(event);
      if (waiting.length > MOST) {
        waiting.shift();
        dropped++;
      }
      if (!paused) draw();
    },
    position(position) {
      if (position) setText(at, digits(position));
    },
    caughtUp(position) {
      if (position) setText(at, digits(position));
      shows('live', 'live');
      setText(empty, form.filter ? 'Waiting for events that match.' : 'Waiting for new events.');
    },
    state(name, detail) {
      if (name === 'open') shows('connecting', 'catching up');
      else shows(name === 'connecting' && current === 'live' ? 'connecting' : name === 'connecting' ? 'connecting' : 'stale', name === 'connecting' ? 'connecting' : 'reconnecting');
      state.title = detail ?? '';
    },
    reset() {
      waiting = [];
      replace(list, h('li', { class: 'gap' }, 'The log has another identity now: the tail begins anew.'));
    },
    failed(error) {
      shows('refused', 'stopped');
      replace(problem, fail(error, () => go(location.hash)));
      empty.hidden = true;
    },
  };

  tell();
  const ticker = setInterval(tell, 1000);
  if (form.error) shows('refused', 'stopped');
  else api.follow({ query: { ...queryOf(form.filter), erasures: true }, after: from, signal, on }).catch((error) => signal.aborted || on.failed(error));

  return {
    title: 'Tail',
    actions: state,
    element: h('div', {}, form.element, problem,
      h('div', { class: 'tail-bar row' }, pauseButton,
        h('button', { type: 'button', class: 'button', onclick: () => {
          waiting = [];
          dropped = 0;
          replace(list);
          empty.hidden = false;
          tell();
        } }, 'Clear'),
        h('span', { class: 'reading' }, 'rate ', rate), h('span', { class: 'reading' }, 'seen ', count), h('span', { class: 'reading' }, 'at ', at),
        systemSwitch(query, (value) => go(link('tail', { filter: text, system: value, after: from === 'head' ? '' : from }))), held),
      h('div', { class: 'events-table' }, h('div', { class: 'events-head', 'aria-hidden': 'true' }, ['Position', 'Recorded', 'Source', 'Type', 'Key, tags', 'Data'].map((name) => h('span', {}, name))), list),
      empty,
      h('p', { class: 'fine' }, `The newest ${MOST} are kept here; everything stays in the log.`)),
    keys: { f: () => form.focus(), ' ': pause, j: () => moveRow(list, 1), k: () => moveRow(list, -1) },
    dispose() {
      clearInterval(ticker);
      cancelAnimationFrame(frame);
    },
  };
}
