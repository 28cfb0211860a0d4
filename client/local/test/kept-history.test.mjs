import assert from 'node:assert/strict';
import { join } from 'node:path';
import { deleteUnused } from '../src/store/unkept-data.js';
import { eventList, memoryStore, VarveError } from '../target/varve-local.js';
import { eventually, FAST } from './fake-gateway.mjs';
import { browserOf } from './fake-tabs.mjs';
import { foldStored, journalIn, OFFLINE, scenario } from './scenario.mjs';

const ITEMS = { reduce: (items, { data }) => [...items, data], initial: [], cacheAs: 'items' };
const KEEP = { keep: [{ prefix: 'shop/', history: true }] };

const book = (article, data) => ({ source: `shop/${article}`, type: 'Booked', data });
const online = (varve) => eventually('online', () => varve.status.state === 'online');
const shows = (view, text) => eventually(`the view shows '${text}'`, () => view.state.join() === text);
const stored = (root, pattern) => eventually(`the journal matches ${pattern}`, () => pattern.test(journalIn(join(root, 'a'))));
const readsBySource = (gateway) => gateway.requests.filter(({ path, parameters }) => path === '/v1/events' && parameters.source?.startsWith('shop/'));

async function firstStates(varve, ...articles) {
  const views = articles.map((article) => varve.source(`shop/${article}`, ITEMS));
  await Promise.all(views.map(({ ready }) => ready));
  return views.map(({ state }) => state.join());
}

scenario('every source opens offline with its state, without a request of its own', async (gateway, open) => {
  gateway.pageEvents = 2;
  for (const event of [book('tea', 1), book('rice', 2), book('tea', 3)]) gateway.append(event);
  const varve = await open('a', KEEP);
  const tea = varve.source('shop/tea', ITEMS);
  await online(varve);
  await varve.append([book('salt', 4)]);
  await varve.drained();
  gateway.append(book('tea', 5));
  await shows(tea, '1,3,5');
  await varve.close();

  assert.deepEqual(await firstStates(await open('a', { ...KEEP, ...OFFLINE }), 'tea', 'rice', 'salt', 'new'), ['1,3,5', '2', '4', '']);
  assert.deepEqual(readsBySource(gateway), []);
});

scenario('reducers that open together read the history once', async (gateway, open) => {
  const store = memoryStore();
  gateway.append(book('tea', 1));
  const varve = await open('a', { ...KEEP, store });
  await online(varve);
  gateway.append({ ...book('tea', 2), key: 'green' });
  await eventually('it is stored', async () => (await store.replica.historyProgress({ name: 'shop/' })).position === 2);
  let reads = 0;
  store.transaction = (mode, work) =>
    Object.getPrototypeOf(store).transaction.call(store, mode, (tx) => {
      const scan = tx.scan.bind(tx);
      tx.scan = (table, prefix, ...rest) => ((reads += prefix.endsWith('events')), scan(table, prefix, ...rest));
      return work(tx);
    });

  const views = [ITEMS, { ...ITEMS, cacheAs: 'new' }, { ...ITEMS, keyPrefix: 'g' }, { ...ITEMS, cacheAs: undefined }].map((reducer) => varve.source('shop/tea', reducer));
  await Promise.all(views.map(({ ready }) => ready));

  assert.deepEqual(views.map(({ state }) => state.join()), ['1,2', '1,2', '2', '1,2']);
  assert.equal(reads, 1);
});

scenario('a sent event counts although the stream never brought its copy', async (gateway, open) => {
  const tab = browserOf(memoryStore());
  const tabs = [await open('a', { ...KEEP, ...tab() }), await open('a', { ...KEEP, ...tab() })];
  await Promise.all(tabs.map(online));
  gateway.fault = ({ path }) => path !== '/v1/push' && 'cut-before';
  gateway.cutStreams();
  await tabs[1].append([book('tea', 1)]);
  await tabs[1].drained();
  for (const varve of tabs.reverse()) await varve.close();

  for (let start = 0; start < 2; start++) {
    const offline = await open('a', { ...KEEP, ...tab(), ...OFFLINE });
    assert.deepEqual(await firstStates(offline, 'tea'), ['1']);
    await offline.close();
  }
});

scenario('a reducer that changes its argument neither mixes sources nor repeats own events', async (gateway, open) => {
  for (const event of [book('tea', 1), book('rice', 2)]) gateway.append(event);
  const varve = await open('a', KEEP);
  await online(varve);
  const pushing = { ...ITEMS, initial: [], reduce: (items, { data }) => items.push(data) && items };
  const [tea, ...others] = ['tea', 'rice', 'new'].map((article) => varve.source(`shop/${article}`, pushing));
  await Promise.all([tea, ...others].map(({ ready }) => ready));
  assert.deepEqual([tea, ...others].map(({ state }) => state), [[1], [2], []]);
  await tea.append({ type: 'Booked', data: 3 });
  await eventually('its copy arrives', () => tea.position === 3);
  assert.deepEqual(tea.state, [1, 3]);
});

for (const removal of ['erase', 'expire']) {
  for (const when of ['connected', 'closed']) {
    scenario(`a state is reduced again after ${removal} while the client is ${when}`, async (gateway, open, root) => {
      const options = { ...KEEP, timing: { ...FAST, expiryCheckMs: 20 } };
      const gone = ['tea', 'rice'].map((article) => gateway.append(book(article, 'secret')));
      gateway.append(book('tea', 'stays'));
      let varve = await open('a', options);
      await online(varve);
      if (when === 'closed') await varve.close();
      else await firstStates(varve, 'tea');
      for (const position of gone) gateway[removal](position);
      gateway.append(book('tea', 'later'));
      if (when === 'closed') varve = await open('a', options);

      await shows(varve.source('shop/tea', ITEMS), 'stays,later');
      await stored(root, /^(?!.*secret).*later/s);
      assert.deepEqual(readsBySource(gateway), []);
    });
  }
}

scenario('a new reducer, a key prefix and the list of events are right offline', async (gateway, open) => {
  for (const [key, data] of [['a', 1], ['b', 2], ['a', 4]]) gateway.append({ ...book('tea', data), key });
  const before = Date.now();
  const synced = await open('a', KEEP);
  await online(synced).then(synced.close);

  const varve = await open('a', { ...KEEP, ...OFFLINE });
  await varve.append([book('tea', 8)]);
  const sum = { reduce: (total, { data }) => total + data, initial: 0 };
  const views = [{ ...sum, cacheAs: 'new' }, { ...sum, keyPrefix: 'a' }, eventList].map((options) => varve.source('shop/tea', options));
  await Promise.all(views.map(({ ready }) => ready));
  assert.deepEqual([views[0].state, views[1].state, views[2].state.map(({ version }) => version)], [15, 5, [1, 2, 3, undefined]]);
  assert.ok(views.every(({ synced, syncedAt }) => synced && syncedAt >= before && syncedAt <= Date.now()));
});

scenario('a view is not synced while the history is incomplete', async (gateway, open) => {
  gateway.pageEvents = 1;
  for (const data of [1, 2, 3]) gateway.append(book('tea', data));
  gateway.fault = ({ path, parameters }) => path === '/v1/events' && parameters.prefix && parameters.after === '2' && 'cut-before';
  const first = await open('a', KEEP);
  await eventually('the last page fails', () => first.status.error).then(first.close);

  const varve = await open('a', KEEP);
  const tea = varve.source('shop/tea', ITEMS);
  await tea.ready;
  assert.deepEqual([tea.state, tea.synced, tea.syncedAt], [[], false, undefined]);
  gateway.fault = () => null;
  await eventually('it is synced', () => tea.synced);
  assert.deepEqual(tea.state, [1, 2, 3]);
});

scenario('an empty list says whether it was ever synced', async (gateway, open) => {
  Object.assign(gateway, { granted: [] }).setShares('shop/a/', 'shop/b/');
  const offlineList = async () => {
    const varve = await open('a', { ...KEEP, ...OFFLINE });
    const list = varve.list('shop/');
    await list.ready;
    const { state, synced } = list;
    await varve.close();
    return [state.size, synced];
  };
  assert.deepEqual(await offlineList(), [0, false]);
  const varve = await open('a', KEEP);
  await online(varve).then(varve.close);
  assert.deepEqual(await offlineList(), [0, true]);
});

scenario('a view hears only of its own changes', async (gateway, open) => {
  const varve = await open('a', KEEP);
  const views = [varve.source('shop/rice'), varve.source('shop/rice', ITEMS), varve.list('shop/r')];
  await online(varve);
  await eventually('they catch up', () => views.every(({ caughtUp }) => caughtUp));
  let calls = 0;
  for (const view of views) view.onChange(() => calls++);
  const tea = varve.source('shop/tea', ITEMS);
  for (const data of [1, 2]) gateway.append(book('tea', data));
  await shows(tea, '1,2');
  assert.deepEqual([calls, views.map(({ position }) => position)], [0, [2, 2, 2]]);
});

scenario('events that leave a total as it is are no change', async (gateway, open) => {
  const tea = (await open('a', KEEP)).source('shop/tea', { reduce: (sum, { data }) => sum + data, initial: 0 });
  await eventually('it has caught up', () => tea.caughtUp);
  const totals = [];
  tea.onChange(({ state }) => totals.push(state));
  for (const data of [0, 0, 5]) {
    const position = gateway.append(book('tea', data));
    await eventually('it has arrived', () => tea.position === position);
  }
  assert.deepEqual(totals, [5]);
});

scenario('a reducer that throws says so only in the views of that source', async (gateway, open) => {
  for (const event of [book('tea', 'bad'), book('tea', 1), book('rice', 2)]) gateway.append(event);
  const picky = { ...ITEMS, reduce: (items, { data }) => [...items, data.toFixed()] };
  for (let start = 0; start < 2; start++) {
    const varve = await open('a', KEEP);
    await online(varve);
    const views = ['tea', 'rice'].map((article) => varve.source(`shop/${article}`, picky));
    await Promise.all(views.map(({ ready }) => ready));
    assert.deepEqual(views.map(({ state, error }) => [state.join(), error?.code]), [['1', 'REDUCE_FAILED'], ['2', undefined]]);
    await varve.close();
  }

  const offline = await open('a', { ...KEEP, ...OFFLINE });
  const [tea, rice] = ['tea', 'rice'].map((article) => offline.source(`shop/${article}`, picky));
  await eventually('the network is reported', () => rice.error?.code === 'NETWORK');
  assert.equal(tea.error.code, 'REDUCE_FAILED');
});

scenario('a history that no page keeps goes after a month', async (gateway, open) => {
  gateway.append(book('tea', 'unused'));
  const store = memoryStore();
  const records = () => store.transaction('read', (tx) => tx.scan('reducerData', '', undefined, 99));
  const first = await open('a', { store, ...KEEP });
  await online(first);
  const [key, record] = (await records()).find(([, { writtenAt }]) => writtenAt);
  await store.transaction('cache', async (tx) => tx.put('reducerData', key, { ...record, writtenAt: 0 }));
  await first.close();
  await open('a', { store, keep: ['shop/'] });
  await eventually('it is deleted', async () => !JSON.stringify(await records()).includes('unused'));
});

scenario('the states that 0.7 has kept go once the history has replaced them', async (gateway, open) => {
  const store = memoryStore();
  const first = await open('a', { store, ...KEEP });
  await online(first);
  const key = 'shop/\0\0kept:old';
  await store.transaction('cache', async (tx) => tx.put('reducerData', key, { cacheAs: 'old', position: 0, writtenAt: Date.now() }));
  await first.close();
  await open('a', { store, ...KEEP });
  await eventually('they are deleted', async () => !(await store.transaction('read', (tx) => tx.get('reducerData', key))));
});

scenario('a view that starts from the state of an earlier view drops its expired events', async (gateway, open) => {
  const [expired] = [1, 2].map((data) => gateway.append(book('tea', data)));
  const earlier = await open('a');
  await firstStates(earlier, 'tea').then(earlier.close);
  gateway.expire(expired);
  const varve = await open('a', KEEP);
  varve.simulateOffline(true);
  assert.deepEqual(await firstStates(varve, 'tea'), ['1,2']);
  varve.simulateOffline(false);
  await shows(varve.source('shop/tea', ITEMS), '2');
});

scenario('a state that JSON would change is reported, and not stored', async (gateway, open) => {
  gateway.append(book('tea', 1));
  const reducer = { reduce: (seen, { data }) => new Set(seen).add(data), initial: new Set(), cacheAs: 'seen' };
  for (let start = 0; start < 2; start++) {
    const errors = [];
    const varve = await open('a', { ...KEEP, onError: ({ detail }) => errors.push(detail) });
    const tea = varve.source('shop/tea', reducer);
    await eventually('it shows, and is reported', () => tea.state.has(1) && /'seen'.*a Set/.test(errors[0]) && tea.error?.field === 'cacheAs');
    await varve.close();
  }
});

scenario('an event that a page without the entry has sent counts offline', async (gateway, open) => {
  const keeping = await open('a', KEEP);
  await online(keeping).then(keeping.close);
  const other = await open('a');
  await other.append([book('tea', 1)]).then(other.drained).then(other.close);
  assert.deepEqual(await firstStates(await open('a', { ...KEEP, ...OFFLINE }), 'tea'), ['1']);
});

scenario('an erasure beside expired events leaves the history and all states', async (gateway, open, root) => {
  const [erased] = ['secret', 'stays'].map((data) => gateway.append(book('tea', data)));
  const former = await open('a', KEEP);
  await shows(former.source('shop/tea', { ...ITEMS, cacheAs: 'former' }), 'secret,stays').then(former.close);
  gateway.expire(gateway.append(book('rice', 'missed')));
  gateway.erase(erased);
  await open('a', KEEP);
  await stored(root, /^(?!.*secret).*stays/s);
});

scenario('an event that arrives while an expiry is applied stays in the view', async (gateway, open) => {
  const [expired] = [1, 2].map((data) => gateway.append(book('tea', data)));
  const store = memoryStore();
  const varve = await open('a', { ...KEEP, store, timing: { ...FAST, expiryCheckMs: 20 } });
  const tea = varve.source('shop/tea', ITEMS);
  const clock = varve.source('shop/clock');
  await shows(tea, '1,2');
  store.transaction = async (mode, work) => {
    const result = await Object.getPrototypeOf(store).transaction.call(store, mode, work);
    if (result?.records?.flatMap(([, chunk]) => chunk.map(({ data }) => data)).join() !== '2' || gateway.head > 2) return result;
    gateway.append(book('tea', 3));
    return eventually('it has arrived', () => clock.position === 3).then(() => result);
  };
  gateway.expire(expired);
  await shows(tea, '2,3');
});

scenario('an event that expires while its page is on the way is not kept', async (gateway, open) => {
  const [expired] = [1, 2].map((data) => gateway.append(book('tea', data)));
  const polls = () => gateway.requests.filter(({ path }) => path === '/v1/sources').length;
  const overtaken = async (url, init) => {
    const response = await fetch(url, init);
    if (!url.includes('/events?prefix=shop') || !response.ok) return response;
    gateway.expire(expired);
    const before = polls();
    return eventually('the expiry is handled', () => polls() > before + 1).then(() => response);
  };
  const varve = await open('a', { ...KEEP, fetch: overtaken, timing: { ...FAST, expiryCheckMs: 20 } });
  await shows(varve.source('shop/tea', ITEMS), '2');
});

scenario('an expiry reaches another tab, and only the views of its source', async (gateway, open) => {
  const [expired] = [book('tea', 1), book('tea', 2), book('rice', 3)].map((event) => gateway.append(event));
  const tab = browserOf(memoryStore());
  const options = { ...KEEP, timing: { ...FAST, expiryCheckMs: 20 } };
  await online(await open('a', { ...options, ...tab() }));
  const follower = await open('a', { ...options, ...tab() });
  const [tea, rice] = ['tea', 'rice'].map((article) => follower.source(`shop/${article}`, ITEMS));
  await eventually('they are current', () => follower.status.state === 'online' && tea.caughtUp && rice.caughtUp);
  let calls = 0;
  rice.onChange(() => calls++);
  gateway.expire(expired);
  await shows(tea, '2');
  assert.equal(calls, 0);
});

for (const [what, state] of [['a Date', new Date(1)], ['undefined in an array', [undefined]]]) {
  scenario(`a state with ${what} is not cached as JSON`, async (gateway, open) => {
    gateway.append(book('tea', 1));
    for (let start = 0; start < 2; start++) {
      const varve = await open('a', KEEP);
      await online(varve);
      const tea = varve.source('shop/tea', { reduce: () => state, initial: null, cacheAs: 'state' });
      await tea.ready;
      assert.deepEqual([tea.state, tea.error?.field], [state, 'cacheAs']);
      await varve.close();
    }
  });
}

scenario('a state with an object of a class is not cached, because a clone would lose it', async (gateway, open) => {
  class Stock {
    count = 0;
  }
  gateway.append(book('tea', 1));
  const varve = await open('a', { ...KEEP, store: memoryStore() });
  await online(varve);
  const [withClass, plain] = [() => [new Stock()], () => new Map([[new Date(1), [new Set([1])]]])].map((reduce, i) => varve.source('shop/tea', { reduce, initial: null, cacheAs: `${i}` }));
  await Promise.all([withClass.ready, plain.ready]);

  assert.deepEqual([withClass.state, withClass.error?.field, plain.error], [[new Stock()], 'cacheAs', undefined]);
});

scenario('a changed reducer is right offline although it has kept its cacheAs', async (gateway, open) => {
  for (const data of [1, 2]) gateway.append(book('tea', data));
  const before = await open('a', KEEP);
  await online(before);
  await firstStates(before, 'tea').then(before.close);
  const varve = await open('a', { ...KEEP, ...OFFLINE });
  const changed = { ...ITEMS, reduce: (items, { data }) => [...items, -data] };
  const tea = varve.source('shop/tea', changed);
  await tea.ready;
  assert.deepEqual(tea.state, [-1, -2]);
  await varve.close();

  const withoutHistory = memoryStore();
  await open('a', { store: withoutHistory }).then((earlier) => firstStates(earlier, 'tea').then(earlier.close));
  const unsynced = (await open('a', { ...KEEP, ...OFFLINE, store: withoutHistory })).source('shop/tea', changed);
  await unsynced.ready;
  assert.deepEqual([unsynced.state, unsynced.synced], [[], false]);
});

scenario('a first sync skips erased and expired events without further requests', async (gateway, open) => {
  gateway.pageEvents = 1;
  gateway.expire(gateway.append(book('tea', 1)));
  gateway.append(book('tea', 2));
  gateway.erase(gateway.append(book('tea', 3)));
  const varve = await open('a', KEEP);
  await online(varve);
  assert.deepEqual([await firstStates(varve, 'tea'), readsBySource(gateway)], [['2'], []]);
});

scenario('states follow a withdrawal, a new share and a restore', async (gateway, open, root) => {
  Object.assign(gateway, { granted: [] }).setShares('shop/a/', 'shop/b/');
  for (const event of [book('a/1', 'secret'), book('b/1', 'stays'), book('b/1', 'undone')]) gateway.append(event);
  const varve = await open('a', KEEP);
  const [a, b] = ['a', 'b'].map((project) => varve.source(`shop/${project}/1`, ITEMS));
  await shows(a, 'secret');
  gateway.setShares('shop/b/');
  await shows(a, '');
  await stored(root, /^(?!.*secret).*stays/s);
  gateway.setShares('shop/a/', 'shop/b/');
  await shows(a, 'secret');
  gateway.restore(2);
  await shows(b, 'stays');
});

scenario('a tab keeps the history although the leading tab does not', async (gateway, open) => {
  gateway.append(book('tea', 1));
  const tab = browserOf(memoryStore());
  await online(await open('a', { keep: ['shop/'], ...tab() }));
  const newer = await open('a', { ...KEEP, ...tab() });
  await online(newer);
  newer.simulateOffline(true);
  assert.deepEqual(await firstStates(newer, 'tea'), ['1']);
});

for (const [kind, initial, reduce, countOf] of [
  ['an object', {}, (stock, { data }) => (stock.tea ? ((stock.tea.count += data), { ...stock }) : { tea: { count: data } }), ({ tea }) => tea.count],
  ['a map', new Map(), (stock, { data }) => (stock.size > 0 ? stock.set('tea', stock.get('tea') + data) : new Map([['tea', data]])), (stock) => stock.get('tea')],
  ['the values of a map', new Map([['tea', { count: 0 }]]), (stock, { data }) => (stock.forEach((one) => (one.count += data)), stock), (stock) => stock.get('tea').count],
  ['a part of a frozen object', {}, (stock, { data }) => (stock.tea ? ((stock.tea.count += data), stock) : Object.freeze({ tea: { count: data } })), ({ tea }) => tea.count],
  ['a date', {}, (stock, { data }) => (stock.due ? (stock.due.setTime(stock.due.getTime() + data), stock) : { due: new Date(data) }), ({ due }) => due.getTime()],
]) {
  scenario(`a reducer that only sometimes changes ${kind} counts own events once`, async (gateway, open) => {
    const varve = await open('a', KEEP);
    const tea = varve.source('shop/tea', { reduce, initial });
    await online(varve);
    const counts = [];
    for (const data of [1, 2, 4]) {
      const stored = tea.append({ type: 'Booked', data });
      counts.push(countOf(tea.state));
      await stored;
      counts.push(countOf(tea.state));
    }
    await varve.drained();
    assert.deepEqual([...counts, countOf(tea.state)], [1, 1, 3, 3, 7, 7, 7]);
  });
}

for (const [kind, reduce] of [
  ['a list', (rows, { data }) => [...rows.filter(({ id }) => id !== data), { id: data }]],
  ['a frozen list', (rows, { data }) => Object.freeze([...rows, Object.freeze({ id: data, due: new Date(rows.at(-1)?.due ?? 0) })])],
  ['a map', (rows, { data }) => (rows.has?.(data) ? rows : new Map(rows).set(data, { id: data }))],
]) {
  scenario(`an own event leaves the other rows of ${kind} identical if the reducer is pure`, async (gateway, open) => {
    const tea = (await open('a', { ...KEEP, ...OFFLINE })).source('shop/tea', { reduce, initial: [] });
    await tea.append({ type: 'Booked', data: 1 });
    const [row] = tea.state.values();
    await tea.append({ type: 'Booked', data: 2 });
    assert.deepEqual([...tea.state.values()].map((one) => one === row), [true, false]);
  });
}

scenario('a history never has a hole where events have expired', async (gateway, open) => {
  const positions = [1, 2].map((data) => gateway.append(book('tea', data)));
  await open('a', KEEP).then((first) => online(first).then(first.close));
  positions.push(...[3, 4].map((data) => gateway.append(book('tea', data))));
  positions.slice(0, 3).forEach((position) => gateway.expire(position));
  gateway.fault = ({ path }) => path === '/v1/sources' && { delayMs: 200 };

  const tea = (await open('a', KEEP)).source('shop/tea', ITEMS);
  const states = new Set();
  tea.onChange(({ state }) => states.add(state.join()));
  await shows(tea, '4');
  assert.equal(states.has('1,2,4'), false);
});

scenario('a list stays live, and reports a history that does not fit', async (gateway, open) => {
  gateway.granted = [];
  gateway.setShares('shop/a/', 'shop/b/');
  const store = memoryStore();
  const varve = await open('a', { ...KEEP, store });
  const list = varve.list('shop/');
  await online(varve);
  store.replica.apply = () => Promise.reject(new Error('full'));
  gateway.append({ ...book('a/tea', 1), key: 'k' });
  await eventually('both report it', () => list.error && varve.status.error);
  gateway.append({ ...book('a/tea', 2), key: 'k' });
  await eventually('the list is live', () => list.state.get('shop/a/tea').get('k').data === 2);
  delete store.replica.apply;
  await eventually('it recovers', () => list.caughtUp && !list.error && !varve.status.error);
});

scenario('a history that an append has evicted is downloaded again', async (gateway, open) => {
  gateway.append(book('tea', 1));
  const store = memoryStore();
  const varve = await open('a', { ...KEEP, store });
  await online(varve);
  store.append = () => (delete store.append, Promise.reject(new VarveError('QUOTA_EXCEEDED', 'full')));
  varve.simulateOffline(true);
  await varve.append([{ source: 'photos/1', type: 'Taken' }]);
  const isComplete = async () => (await store.replica.historyProgress({ name: 'shop/' })).isComplete;
  assert.equal(await isComplete(), false);
  gateway.refuse = () => ({ status: 400, code: 'INVALID_ARGUMENT' });
  varve.simulateOffline(false);
  await eventually('it is stored again', isComplete);
});

scenario('the cleanup spares an inner history, and states that no history has replaced', async (gateway, open) => {
  for (const article of ['tea/green', 'rice']) gateway.append(book(article, article));
  const store = memoryStore();
  const inner = { keep: ['shop/', { prefix: 'shop/tea/', history: true }] };
  for (const options of [KEEP, inner]) {
    gateway.append(book('tea/black', 1));
    await open('a', { store, ...options }).then((varve) => online(varve).then(varve.close));
  }
  await store.open();
  const age = (key, record) => store.transaction('cache', async (tx) => tx.put('reducerData', key, { ...record, position: 3, writtenAt: 0 }));
  await age('shop/\0\0kept:_varve%2Fhistory', { cacheAs: '_varve/history', isComplete: true });
  await age('cafe/\0\0kept:old', { cacheAs: 'old' });
  await deleteUnused(store, { prefixes: ['shop/', 'cafe/'], histories: ['shop/tea/', 'cafe/'] });

  const stateOf = (article) => foldStored(store, `shop/${article}`, ITEMS);
  assert.deepEqual([await stateOf('tea/green'), await stateOf('rice')], [['tea/green'], undefined]);
  assert.ok(await store.transaction('read', (tx) => tx.get('reducerData', 'cafe/\0\0kept:old')));
});

scenario('views that a sign-out has emptied are not synced', async (gateway, open) => {
  gateway.append({ ...book('tea', 1), key: 'k' });
  const varve = await open('a', KEEP);
  const views = [varve.source('shop/tea', ITEMS), varve.list('shop/')];
  await eventually('they are synced', () => views.every(({ synced }) => synced));
  await varve.signOut();
  assert.deepEqual(views.map(({ synced, syncedAt }) => [synced, syncedAt]), [[false, undefined], [false, undefined]]);
});

for (const removal of ['withdrawn', 'erased']) {
  scenario(`an own event leaves the device if it is ${removal} before the response to its push`, async (gateway, open, root) => {
    gateway.granted = [];
    gateway.setShares('shop/');
    let respond;
    const late = (url, init) => fetch(url, init).then((response) => (url.includes('/push') ? new Promise((resolve) => (respond = () => resolve(response))) : response));
    const varve = await open('a', { ...KEEP, fetch: late });
    const tea = varve.source('shop/tea', ITEMS);
    await online(varve);
    await varve.append([{ ...book('tea', 'secret'), key: 'k' }]);
    await eventually('it is stored from the stream', () => respond && /"position":1\b/.test(journalIn(join(root, 'a'))));
    if (removal === 'erased') gateway.erase(1);
    else gateway.setShares();
    await eventually('the copy is gone', () => !/"position":1\b.*secret|secret.*"position":1\b/.test(journalIn(join(root, 'a'))));
    respond();
    await varve.drained();
    await eventually('it is gone', () => tea.state.length === 0 && /^(?!.*secret).+/s.test(journalIn(join(root, 'a'))));
  });
}

scenario('an incomplete entry is refused by field', async (gateway, open) => {
  const [entry] = KEEP.keep;
  for (const field of ['prefix', 'history', 'keyPrefix']) {
    await assert.rejects(open('a', { keep: [{ ...entry, [field]: undefined }] }), { field: `keep[0].${field}` });
  }
});
