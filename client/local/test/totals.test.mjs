// Head starts, lists with reducers, and what a start costs.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { memoryStore, VarveError } from '../target/varve-local.js';
import { eventually, FAST } from './fake-gateway.mjs';
import { browserOf } from './fake-tabs.mjs';
import { journalIn, OFFLINE, scenario } from './scenario.mjs';

const KEEP = { keep: [{ prefix: 'shop/', history: true }] };
/** All these reducers have one text and one name. */
const sumOf = (amount) => ({ reduce: ({ sum }, event) => ({ sum: sum + amount(event) }), initial: { sum: 0 }, cacheAs: 'sum' });
const [SUM, DOUBLE] = [1, 2].map((factor) => sumOf(({ data }) => factor * data));

const book = (gateway, article, data, times = 1) => Array.from({ length: times }, () => gateway.append({ source: `shop/${article}`, type: 'Booked', data }))[0];
const online = (varve) => eventually('online', () => varve.status.state === 'online' && varve);
const textOf = ({ state }) => (state instanceof Map ? [...state].map(([source, { sum }]) => `${source.slice(5)}=${sum}`).join() : `${state.sum}`);
const shows = (view, text) => eventually(`the view shows ${text}`, () => view.confirmed && textOf(view) === text);

/** Records each text that a view shows, with a question mark while it is unconfirmed. */
function watch(view) {
  const shown = [];
  view.onChange(() => shown.push(textOf(view) + (view.confirmed ? '' : '?')), { immediate: true });
  return () => [...new Set(shown)];
}

/** Calls back with the mode and the records of each scan of a history. */
function watchScans(store, onScan) {
  store.transaction = (mode, work) =>
    Object.getPrototypeOf(store).transaction.call(store, mode, async (tx) => {
      let events = 0;
      const scan = (...range) => tx.scan(...range).then((page) => ((events += page.flatMap(([key, chunk]) => (key.includes('events') ? chunk : [])).length), page));
      const result = await work({ ...tx, scan });
      if (events > 0) await onScan(mode, events);
      return result;
    });
}

for (const [kind, name, before, after] of [['source', 'shop/tea', '100', '200'], ['list', 'shop/', 'rice=1,tea=100', 'rice=2,tea=200']]) {
  scenario(`a ${kind} shows a head start as unconfirmed, and replaces it offline`, async (gateway, open) => {
    book(gateway, 'tea', 1, 100);
    book(gateway, 'rice', 1);
    const first = await open('a', KEEP).then(online);
    await shows(first[kind](name, SUM), before).then(first.close);

    for (const expected of [[`${before}?`, after], [`${after}?`, after]]) {
      const varve = await open('a', { ...KEEP, ...OFFLINE });
      const view = varve[kind](name, DOUBLE);
      const shown = watch(view);
      await shows(view, after).then(varve.close);
      assert.deepEqual(shown(), expected);
    }
  });
}

scenario('a short source never shows the state of former code', async (gateway, open) => {
  book(gateway, 'tea', 1);
  const varve = await open('a', KEEP).then(online);
  await shows(varve.list('shop/', SUM), 'tea=1').then(varve.close);
  const tea = (await open('a', { ...KEEP, ...OFFLINE })).source('shop/tea', DOUBLE);
  await tea.ready;
  assert.deepEqual([tea.state, tea.confirmed], [{ sum: 2 }, true]);
});

scenario('a confirmation and an event leave the other states of a list identical', async (gateway, open) => {
  for (const article of ['tea', 'rice']) book(gateway, article, 1);
  const first = await open('a', KEEP).then(online);
  await shows(first.list('shop/', SUM), 'rice=1,tea=1').then(first.close);

  const list = (await open('a', KEEP)).list('shop/', SUM);
  const [rice, changes] = [new Set(), []];
  list.onChange(({ state, changed }) => rice.add(state.get('shop/rice')) && changes.push(...changed));
  await eventually('it has caught up', () => list.caughtUp);
  book(gateway, 'tea', 2);
  await shows(list, 'rice=1,tea=3');
  assert.deepEqual([rice.size, changes], [1, ['shop/rice', 'shop/tea', 'shop/tea']]);
});

for (const [where, options] of [['a history', KEEP], ['the log', {}]]) {
  scenario(`a list over ${where} follows own events, an erasure, an expiry and a restore`, async (gateway, open, root) => {
    const [erased, expired] = [book(gateway, 'tea', 7001), book(gateway, 'rice', 7002)];
    book(gateway, 'tea', 1);
    const varve = await open('a', { ...options, timing: { ...FAST, expiryCheckMs: 20 } });
    const list = varve.list('shop/', SUM);
    await shows(list, 'rice=7002,tea=7002');
    const stored = list.append('shop/salt', { type: 'Booked', data: 4 });
    assert.equal(textOf(list), 'rice=7002,salt=4,tea=7002');
    await stored.then(varve.drained);
    gateway.erase(erased);
    await shows(list, 'rice=7002,salt=4,tea=1');
    gateway.expire(expired);
    await shows(list, 'salt=4,tea=1');
    await eventually('no copy is left', () => /^(?!.*:700[12]\b).+/s.test(journalIn(join(root, 'a'))));
    gateway.cut(3);
    await shows(list, 'tea=1');
  });
}

for (const removal of ['erase', 'expire']) {
  scenario(`a long fold only reads, in short transactions, and notices ${removal} meanwhile`, async (gateway, open) => {
    const gone = book(gateway, 'a', 1_000_000);
    gateway.pageEvents = 100;
    book(gateway, 'b', 1, 4_999);
    const store = memoryStore();
    const varve = await open('a', { ...KEEP, store, timing: { ...FAST, expiryCheckMs: 20 } }).then(online);
    const scans = [];
    watchScans(store, (mode, events) => scans.push([mode, events]) === 1 && gateway[removal](gone));
    await shows(varve.list('shop/', SUM), 'b=4999');
    assert.ok(scans.every(([mode, events]) => events <= (mode === 'read' ? 4_000 : 1)), JSON.stringify(scans));
  });
}

scenario('an expiry is applied once', async (gateway, open) => {
  const store = memoryStore();
  const polls = () => gateway.requests.filter(({ path }) => path === '/v1/sources').length;
  const start = async () => {
    const [varve, before] = [await open('a', { ...KEEP, store, timing: { ...FAST, expiryCheckMs: 20 } }), polls()];
    await eventually('the expiry is handled', () => polls() > before + 1).then(varve.close);
  };
  const expired = book(gateway, 'tea', 1, 3);
  await start();
  let scans = 0;
  watchScans(store, () => scans++);
  gateway.expire(expired);
  await start();
  const once = scans;
  await start();
  assert.deepEqual([once, scans], [1, 1]);
});

for (const tab of ['leading', 'other']) {
  scenario(`a source in the ${tab} tab does not wait for a long history, and a list shows its progress`, async (gateway, open) => {
    gateway.pageEvents = 2;
    book(gateway, 'archive', 1, 40);
    book(gateway, 'tea', 3);
    gateway.fault = ({ parameters: { prefix, after } }) => prefix === 'shop/' && Number(after) >= 20 && { delayMs: 100, status: 503 };
    const next = browserOf(memoryStore());
    const tabs = [await open('a', { ...KEEP, ...next() }), await open('a', { ...KEEP, ...next() })];
    const list = tabs[0].list('shop/', SUM);
    const tea = tabs[tab === 'leading' ? 0 : 1].source('shop/tea', SUM);
    await shows(tea, '3');
    await eventually('the list counts', () => list.loaded === 20);
    assert.equal(list.synced, false);

    gateway.fault = () => null;
    await shows(list, 'archive=40,tea=3');
    book(gateway, 'tea', 1);
    await shows(tea, '4');
  });
}

scenario('a state under a former name goes a month after the next one came', async (gateway, open) => {
  book(gateway, 'tea', 1);
  const store = memoryStore();
  const names = () => store.transaction('read', async (tx) => (await tx.scan('reducers', 'shop/', undefined, 9)).map(([key]) => key.split('\0')[2]));
  const cache = (cacheAs) => open('a', { store }).then((varve) => shows(varve.source('shop/tea', { ...SUM, cacheAs }), '1').then(varve.close).then(() => store.open()));
  for (const name of ['old', 'recent']) await cache(name);
  const key = 'shop/tea\0\0old\0';
  await store.transaction('cache', async (tx) => tx.put('reducers', key, { ...(await tx.get('reducers', key)), writtenAt: 0 }));
  await cache('new');
  assert.deepEqual([await names(), await store.transaction('read', (tx) => tx.get('reducerData', key))], [['new', 'recent'], undefined]);
});

scenario('a full store loses what is neither kept nor open, before the kept history', async (gateway, open) => {
  for (const source of ['viewed', 'open', 'shop/tea']) gateway.append({ source, type: 'Booked', key: 'k', data: 1 });
  const store = memoryStore();
  const first = await open('a', { ...KEEP, store });
  await Promise.all([first.source('viewed').ready, first.source('open').ready, online(first)]).then(first.close);

  const varve = await open('a', { ...KEEP, ...OFFLINE, store });
  await varve.source('open').ready;
  store.append = () => (delete store.append, Promise.reject(new VarveError('QUOTA_EXCEEDED', 'full')));
  await varve.append([{ source: 'photos/1', type: 'Taken' }]);
  const rows = await store.transaction('read', (tx) => tx.scan('rows', '', undefined, 9));
  assert.deepEqual(rows.map(([, { source }]) => source), ['open', 'shop/tea']);
  await shows(varve.source('shop/tea', SUM), '1');
});

scenario('an expired event leaves a history that is no longer kept, if its source is open', async (gateway, open, root) => {
  const expired = book(gateway, 'tea', 7001);
  book(gateway, 'tea', 1);
  await open('a', KEEP).then(online).then((first) => first.close());
  gateway.expire(expired);
  await shows((await open('a', { timing: { ...FAST, expiryCheckMs: 20 } })).source('shop/tea', SUM), '1');
  await eventually('no copy is left', () => /^(?!.*:7001\b).+/s.test(journalIn(join(root, 'a'))));
});

scenario('a stamped event keeps its id and time from its draft to the log', async (gateway, open) => {
  const tea = (await open('a', { stampEvents: true })).source('shop/tea');
  const stored = tea.append({ type: 'Booked', key: 'k' });
  const { id, occurred } = tea.state.get('k');
  await stored.then(() => tea.append({ type: 'Booked', id: 'mine' }));
  await eventually('both commit', () => gateway.head === 2);
  assert.deepEqual([gateway.events[0].occurred, ...gateway.events.map((event) => event.id)], [occurred, id, 'mine']);
  assert.ok(id && Date.parse(occurred) > 0);
});
