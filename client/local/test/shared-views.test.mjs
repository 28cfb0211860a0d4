import assert from 'node:assert/strict';
import test from 'node:test';
import { Scope } from '../src/events/scope.js';
import { StreamedScopes } from '../src/sync/streamed-scopes.js';
import { memoryStore } from '../target/varve-local.js';
import { eventually } from './fake-gateway.mjs';
import { browserOf } from './fake-tabs.mjs';
import { OFFLINE, scenario } from './scenario.mjs';

const set = (source, data, key = 'k') => ({ source, type: 'Set', key, data });
const online = (varve) => eventually('online', () => varve.status.state === 'online');
const caughtUp = (views) => eventually('the views catch up', () => views.every((view) => view.caughtUp));
const times = (length, create) => Array.from({ length }, (_, n) => create(n));
const reads = (gateway) => gateway.requests.filter(({ path, parameters }) => /latest|events/.test(path) && !parameters.source?.startsWith('_varve/')).length;

const LAST = { reduce: (_, { data }) => data, initial: undefined };
const KINDS = {
  source: [(varve) => varve.source('p/1'), ({ state }) => state.get('k')?.data],
  list: [(varve) => varve.list('p/'), ({ state }) => state.get('p/1')?.get('k')?.data],
  reducer: [(varve) => varve.source('p/1', { ...LAST }), ({ state }) => state],
  'cached reducer': [(varve) => varve.source('p/1', { ...LAST, cacheAs: 'last' }), ({ state }) => state],
};

for (const [kind, [openView, valueOf]] of Object.entries(KINDS)) {
  scenario(`views of one ${kind} share one read, and a later one starts with its state`, async (gateway, open) => {
    gateway.append(set('p/1', 1));
    const varve = await open('a');
    const views = times(100, () => openView(varve));
    await caughtUp(views);
    const later = openView(varve);
    assert.equal(valueOf(later), 1);
    for (const view of views) view.close();
    gateway.append(set('p/1', 2));
    await eventually('it is live', () => valueOf(later) === 2);
    assert.equal(reads(gateway), 1);
  });

  scenario(`data that is changed in a ${kind} shows in no other view`, async (gateway, open) => {
    const varve = await open('a');
    const [changed, other] = [openView(varve), openView(varve)];
    await caughtUp([changed, other]);
    gateway.append(set('p/1', { cards: [1, 2] }));
    await eventually('it arrives', () => valueOf(changed));
    valueOf(changed).cards.reverse();
    assert.deepEqual([other, openView(varve)].map((view) => valueOf(view).cards.join()), ['1,2', '1,2']);
    await varve.close();

    const again = await open('a', kind === 'reducer' ? {} : OFFLINE);
    const view = openView(again);
    await view.ready;
    assert.deepEqual(valueOf(view), { cards: [1, 2] });
    again.simulateOffline(true);
    await again.append([set('p/1', Uint8Array.of(3))]);
    for (const bytes of [valueOf(view), view.pendingEvents[0].data]) bytes.fill(0);
    assert.deepEqual(valueOf(openView(again)), Uint8Array.of(3));
  });

  scenario(`a ${kind} shows a rejected event until it is superseded`, async (gateway, open) => {
    gateway.refuse = () => ({ status: 400, code: 'INVALID_ARGUMENT' });
    const varve = await open('a');
    const view = openView(varve);
    await varve.append([set('p/1', 'rejected')]);
    await assert.rejects(varve.drained());
    assert.equal(valueOf(view), 'rejected');
    gateway.append(set('p/1', 'newer'));
    await eventually('the newer one shows', () => valueOf(view) === 'newer');
  });

  scenario(`a ${kind} under keep stays live on a full disk`, async (gateway, open) => {
    const store = memoryStore();
    store.replica.inLog = () => Promise.reject(new Error('full'));
    const view = openView(await open('a', { store, keep: [{ prefix: 'p/', history: true }] }));
    for (const data of [1, 2]) {
      gateway.append(set('p/1', data));
      await eventually('it shows', () => valueOf(view) === data);
    }
  });
}

for (const where of ['leading', 'following']) {
  scenario(`2,000 sources under keep need no request in a ${where} tab`, async (gateway, open) => {
    gateway.events = times(2000, (n) => ({ ...set(`p/${n}`, n), position: n + 1 }));
    const tab = browserOf(memoryStore());
    if (where === 'following') await open('a', { keep: ['p/'], ...tab() });
    const varve = await open('a', { keep: ['p/'], ...tab() });
    const views = times(2000, (n) => varve.source(`p/${n}`));
    await online(varve);
    assert.ok(views.every(({ state, caughtUp: isCurrent }, n) => isCurrent && state.get('k').data === n));
    gateway.append(set('p/7', 'live'));
    await eventually('it is live', () => views[7].state.get('k').data === 'live');
    assert.deepEqual(gateway.requests.filter(({ parameters }) => parameters.source?.startsWith('p/')), []);
  });
}

scenario('a list over shares is live in every tab on a full disk', async (gateway, open) => {
  Object.assign(gateway, { granted: [] }).setShares('p/1/', 'p/2/');
  const tab = browserOf(memoryStore());
  const lists = [];
  for (const options of [tab(), tab()]) {
    options.store.replica.inLog = () => Promise.reject(new Error('full'));
    lists.push((await open('a', { ...options, keep: ['p/'] })).list('p/'));
    const size = gateway.append(set(`p/${lists.length}/a`, 1));
    await eventually('all show it', () => lists.every(({ state }) => state.size === size));
  }
});

scenario('a list over shares is not caught up until a failed read has been repeated', async (gateway, open) => {
  Object.assign(gateway, { granted: [] }).setShares('p/1/');
  gateway.append(set('p/1/a', 1));
  const store = memoryStore();
  const varve = await open('a', { store, keep: ['p/'] });
  await online(varve);
  store.replica.read = () => delete store.replica.read && Promise.reject(new Error('busy'));
  const list = varve.list('p/');
  await caughtUp([list]);
  assert.equal(list.state.size, 1);
});

scenario('different reducers do not share a state, even under one name', async (gateway, open) => {
  gateway.append(set('p/1', 20));
  const varve = await open('a');
  const views = [(count) => count + 1, (sum, { data }) => sum + data].map((reduce) => varve.source('p/1', { reduce, initial: 0, cacheAs: 'n' }));
  await caughtUp(views);
  assert.deepEqual(views.map(({ state }) => state), [1, 20]);
});

scenario('a source follows its open list, and syncs for itself once that is denied', async (gateway, open) => {
  const varve = await open('a');
  await varve.list('p/').ready;
  const record = varve.source('p/1/a');
  await caughtUp([record]);
  assert.equal(reads(gateway), 1);
  Object.assign(gateway, { granted: [] }).setShares('p/1/');
  gateway.append(set('p/1/a', 1));
  await eventually('it is live', () => record.state.size === 1 && !record.error);
});

scenario('beyond the limit of a proxy, open views come before kept prefixes', async (gateway, open) => {
  const prefixes = times(30, (n) => `p${String(n).padStart(4, '0')}`);
  Object.assign(gateway, { granted: ['z'] }).setShares(...prefixes);
  const send = (url, init) => new URL(url).searchParams.getAll('under').length > 20 ? new globalThis.Response('', { status: 414 }) : fetch(url, init);
  const varve = await open('a', { keep: ['p'], fetch: send });
  await eventually('the error shows', () => varve.status.error?.code === 'TOO_MANY_SOURCES');
  const [all, ...views] = [varve.list('p'), varve.source('z'), varve.source(prefixes.at(-1))];
  await caughtUp(views);
  for (const { source } of views) gateway.append(set(source, 1));
  await eventually('both are live', () => views.every(({ state, error }) => state.size === 1 && !error));
  assert.deepEqual([varve.status.state, varve.status.error.code, all.error.code], ['syncing', 'TOO_MANY_SOURCES', 'TOO_MANY_SOURCES']);

  gateway.setShares(prefixes.at(-1));
  await eventually('the error ends', () => varve.status.state === 'online' && !all.error);
});

test("beyond 1,024 scopes, every tab's views come before kept prefixes", () => {
  const kept = times(1030, (n) => new Scope(`p/${1000 + n}/`, true).id);
  const scopes = new StreamedScopes();
  scopes.set('leader', kept.map((id) => [id, 1]), []);
  scopes.set('follower', [['users/ada', 1]], ['users/ada', kept[1029]]);
  scopes.set('released', [['p/2028/plan', 1]]);
  assert.deepEqual([scopes.selection.roots.length, scopes.selection.leftOut], [1024, kept.slice(1021, 1028)]);
});
