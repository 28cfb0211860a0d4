import assert from 'node:assert/strict';
import { join } from 'node:path';
import { memoryStore, readablePrefixes } from '../target/varve-local.js';
import { eventually, FAST } from './fake-gateway.mjs';
import { journalIn, OFFLINE, scenario } from './scenario.mjs';

/** A link that carries nothing, and whose requests do not time out within the test. */
const DEAD_LINK = {
  timing: { requestTimeoutMs: 2 ** 30 },
  fetch: (_, { signal }) => new Promise((resolve, reject) => signal.addEventListener('abort', reject)),
};
const SUM = { reduce: (sum, { data }) => sum + data, initial: 0, cacheAs: 'sum' };

const set = (source, data, key = 'k') => ({ source, type: 'Set', key, data });
const online = (varve) => eventually('online', () => varve.status.state === 'online');
const stored = (root, pattern) => eventually(`the journal matches ${pattern}`, () => pattern.test(journalIn(join(root, 'a'))));
const firstState = (view) => view.ready.then(() => view.state);

scenario('kept prefixes sync without a view, and open on a dead link', async (gateway, open, root) => {
  gateway.pageEvents = 1;
  for (const source of ['job/1', 'job/2', 'other']) gateway.append(set(source, 'old'));
  const varve = await open('a', { keep: ['job/'] });
  await online(varve);
  gateway.append(set('job/2', 'live'));
  await stored(root, /^(?!.*other).*live/s);
  await varve.close();

  const again = await open('a', { keep: ['job/'], ...DEAD_LINK });
  assert.equal((await firstState(again.source('job/2'))).get('k').data, 'live');
  assert.equal((await firstState(again.source('job/new'))).size, 0);
  assert.equal((await firstState(again.list('job/'))).size, 2);
});

scenario('a new record under a synced list opens on a dead link', async (gateway, open) => {
  const varve = await open('a');
  await varve.list('job/').ready;
  await varve.close();
  assert.equal((await firstState((await open('a', DEAD_LINK)).source('job/new'))).size, 0);
});

scenario('a kept prefix follows erasure, expiry and a restore', async (gateway, open, root) => {
  const [, erased, expired] = ['stays', 'secret', 'outdated', 'undone'].map((data, n) => gateway.append(set(`job/${n}`, data)));
  const varve = await open('a', { keep: ['job/'], timing: { ...FAST, expiryCheckMs: 20 } });
  const reducer = varve.source('job/1', SUM);
  await stored(root, /0secret/);
  reducer.close();
  await online(varve);
  gateway.erase(erased);
  gateway.expire(expired);
  await stored(root, /^(?!.*(secret|outdated)).*stays/s);
  gateway.restore(1);
  gateway.append(set('job/9', 'restored'));
  await stored(root, /"restored"/);
  varve.simulateOffline(true);
  assert.deepEqual([...(await firstState(varve.list('job/'))).keys()], ['job/0', 'job/9']);
});

scenario('reducers without a stored state show sent events offline, until they expire', async (gateway, open, root) => {
  const all = { reduce: (items, { data }) => [...items, data], initial: [] };
  const first = await open('a', { keep: ['kept/'] });
  const opened = first.source('opened', all);
  await opened.ready;
  await first.append([{ source: 'opened', type: 'Added', data: 'keyless' }, set('opened', 'keyed'), set('kept/1', 'pulled'), set('unopened', 'sent')]);
  await first.drained();
  await eventually('the copies arrive', () => opened.position >= 2);
  await stored(root, /"position":3,"source"/);
  await first.close();
  const offline = await open('a', OFFLINE);
  const states = await Promise.all(['opened', 'kept/1', 'unopened'].map((source) => firstState(offline.source(source, all))));
  assert.deepEqual(states, [['keyless', 'keyed'], ['pulled'], ['sent']]);
  await offline.close();

  gateway.expire(1);
  assert.deepEqual(await firstState((await open('a')).source('opened', all)), ['keyed']);
  await stored(root, /^(?!.*keyless).*keyed/s);
});

scenario('an erasure that only a reducer sees removes the sent event too', async (gateway, open, root) => {
  const first = await open('a');
  await first.append([set('s', 'secret'), set('s', 'stays', 'other')]);
  await first.drained();
  await first.close();
  gateway.erase(1);
  (await open('a')).source('s', { reduce: (count) => count + 1, initial: 0 });
  await stored(root, /^(?!.*secret).*stays/s);
});

scenario('a reducer under a kept prefix needs no stream of its own', async (gateway, open, root) => {
  const overtaken = async (url, init) => {
    const response = await fetch(url, init);
    if (url.includes('/events?source=job')) await stored(root, new RegExp(`"position":${gateway.append(set('job/1', 1))},"source"`));
    return response;
  };
  const varve = await open('a', { keep: ['job/'], fetch: overtaken });
  await eventually('both are streamed', () => [...gateway.streams].some(({ query }) => query.has('under') && query.has('source')));
  gateway.requests.length = 0;
  const record = varve.source('job/1', SUM);
  await eventually('it has what the stream brought meanwhile', () => record.position === 1);
  assert.deepEqual(gateway.requests.filter(({ path }) => path === '/v1/stream'), []);
});

scenario('a list across kept shares follows them, without an error', async (gateway, open) => {
  gateway.granted = [];
  const [, erased, expired] = ['p/1/a', 'p/1/b', 'p/2/a', 'p/2/b'].map((source) => gateway.append(set(source, 1)));
  const errors = [];
  const list = (await open('a', { keep: ['p/'], timing: { ...FAST, expiryCheckMs: 20 }, onError: ({ code }) => errors.push(code) })).list('p/');
  const shows = (sources) => eventually(sources, () => list.caughtUp && [...list.state.keys()].join() === sources);
  await shows('');
  gateway.setShares('p/1/', 'p/2/');
  await shows('p/1/a,p/1/b,p/2/a,p/2/b');
  gateway.erase(erased);
  gateway.expire(expired);
  await shows('p/1/a,p/2/b');
  assert.deepEqual(errors, []);
  gateway.restore(1);
  await shows('p/1/a');
});

for (const missed of [10, 30_000]) {
  scenario(`many kept prefixes fetch ${missed} missed events ${missed > 10 ? 'in pages' : 'through one stream'}`, async (gateway, open) => {
    gateway.granted = [];
    gateway.setShares(...Array.from({ length: 20 }, (_, n) => `p/${n}/`));
    const first = await open('a', { keep: 'all' });
    await online(first);
    await first.close();
    for (let position = 1; position <= missed; position++) gateway.events.push({ position, ...set(`p/${position % 10}/a`, position) });
    gateway.requests = [];
    const second = await open('a', { keep: 'all' });
    await online(second);
    second.simulateOffline(true);
    assert.equal((await firstState(second.source('p/0/a'))).get('k').data, missed);
    assert.equal(gateway.requests.some(({ path, parameters }) => path === '/v1/events' && parameters.prefix), missed > 10);
  });
}

scenario('kept prefixes wait while a few of them retry, and need no stream', async (gateway, open, root) => {
  gateway.granted = [];
  gateway.setShares(...Array.from({ length: 50 }, (_, n) => `p/${n}/`));
  gateway.append(set('p/9/a', 'last'));
  gateway.fault = ({ path }) => /latest|stream/.test(path) && 'cut-before';
  await open('a', { keep: 'all' });
  const requested = () => gateway.requests.filter(({ path }) => path === '/v1/latest').map(({ parameters }) => parameters.under);
  await eventually('50 requests', () => requested().length >= 50);
  assert.ok(new Set(requested()).size < 10);
  gateway.fault = ({ path }) => path === '/v1/stream' && 'cut-before';
  await stored(root, /"last"/);
});

scenario('a list that was closed while it was saved writes nothing into a restored log', async (gateway, open) => {
  gateway.append(set('job/1', 'undone'));
  const store = memoryStore();
  const varve = await open('a', { store });
  const list = varve.list('job/');
  store.replica.inLog = async (...write) => {
    delete store.replica.inLog;
    list.close();
    gateway.restore(0);
    varve.source('other');
    await eventually('the restore is known', () => varve.logIdentity === gateway.logIdentity);
    return store.replica.inLog(...write);
  };
  await eventually('it is restored', () => gateway.head === 0);
  await varve.close();
  assert.equal((await firstState((await open('a', { store, ...OFFLINE })).list('job/'))).size, 0);
});

scenario('a view is emptied if a restore takes its share', async (gateway, open) => {
  gateway.append(set('p/1', 1));
  const varve = await open('a');
  const list = varve.list('p/');
  await online(varve);
  Object.assign(gateway, { granted: [] }).restore(1);
  await eventually('it is empty', () => list.state.size === 0);
});

scenario('keep rejects what it cannot sync', async (gateway, open) => {
  await assert.rejects(open('a', { keep: 'job/' }), { field: 'keep' });
  await assert.rejects(open('a', { keep: [''] }), { field: 'keep[0]' });
  await assert.rejects(open('a', { keep: [{ prefix: 'job/', ...SUM }] }), { field: 'keep[0].reduce' });
  const varve = await open('a', { keep: 'all' });
  await eventually('the whole log is refused', () => varve.status.error?.field === 'keep');
});

scenario('work that was sent while its views were closed shows offline', async (gateway, open) => {
  const first = await open('a', OFFLINE);
  const hours = first.source('job/1', SUM);
  await Promise.all([hours.ready, ...Array.from({ length: 1500 }, (_, n) => hours.append({ type: 'Set', key: `k${n}`, data: 1 }))]);
  await first.close();
  const second = await open('a');
  await second.drained();
  await second.close();
  const third = await open('a', OFFLINE);
  assert.deepEqual([await firstState(third.source('job/1', SUM)), (await firstState(third.list('job/'))).get('job/1').size], [1500, 1500]);
});

scenario('a withdrawal deletes one project, and interrupts no other', async (gateway, open, root) => {
  gateway.granted = [];
  gateway.setShares('p/1/', 'p/2/');
  for (const event of [set('p/1/a', 'secret'), set('p/2/a', 'stays')]) gateway.append(event);
  const varve = await open('a', { keep: 'all' });
  const [list, reducer, uncached] = [varve.list('p/1/'), varve.source('p/1/a', SUM), varve.source('p/1/a', { ...SUM, cacheAs: undefined })];
  await stored(root, /0secret/);
  await online(varve);
  gateway.requests.length = 0;
  gateway.setShares('p/2/');
  await eventually('the views are empty', () => list.error && list.state.size + reducer.state + uncached.state === 0);
  await stored(root, /^(?!.*secret).*stays/s);
  assert.deepEqual(gateway.requests.filter(({ path, parameters }) => path === '/v1/events' && parameters.prefix === 'p/2/'), []);
});

for (const status of [401, 404, 503]) {
  scenario(`a denial deletes nothing while the grants answer ${status}`, async (gateway, open) => {
    gateway.append(set('p/1', 1));
    const varve = await open('a');
    const list = varve.list('p/');
    await online(varve);
    Object.assign(gateway, { granted: [], fault: ({ path }) => path === '/v1/grants' && { status } }).setShares();
    await eventually('both have failed', () => list.error && varve.grants().error);
    await varve.close();
    assert.equal((await firstState((await open('a', OFFLINE)).list('p/'))).size, 1);
  });
}

scenario('views stay live on a full disk, and the replica catches up afterwards', async (gateway, open) => {
  const [store, errors] = [memoryStore(), []];
  const varve = await open('a', { store, keep: ['kept/'], onError: ({ code }) => errors.push(code) });
  const source = varve.source('s');
  await online(varve);
  store.replica.inLog = () => Promise.reject(new Error('full'));
  for (const name of ['s', 'kept/1']) gateway.append(set(name, 1, 'during'));
  await eventually('it shows, and is reported', () => source.state.size === 1 && errors.includes('STORE_FAILED'));
  delete store.replica.inLog;
  gateway.append(set('s', 2, 'after'));
  await eventually('all are stored', async () => (await store.transaction('read', (tx) => tx.scan('rows', '', undefined, 9))).length === 3);
});

scenario('an intent is accepted once the grants have answered', async (gateway, open) => {
  const varve = await open('a');
  await varve.grants().ready;
  const project = varve.source('p/1');
  const { id } = await varve.intend({ type: 'Create' });
  await varve.drained();
  gateway.fault = ({ path }) => path === '/v1/grants' && { status: 503 };
  gateway.shares = [{ prefix: 'p/', access: 'read' }];
  gateway.decide(gateway.undecided[0], [set('p/1', 1)]);
  await eventually('the events arrive', () => project.state.size === 1 && varve.grants().error);
  assert.equal(varve.intents()[0].state, 'pending');
  gateway.fault = () => null;
  await varve.verdict(id);
  assert.equal(varve.grants().state.shares.length, 1);
});

scenario('readablePrefixes joins grants and shares', async () => {
  const grants = { read: ['p/2/', 'q/'], append: ['p/2/'], shares: [{ prefix: 'p/1/', access: 'read' }, { prefix: 'p/2/', access: 'read' }] };
  assert.deepEqual(readablePrefixes(grants, 'p/'), [{ prefix: 'p/1/', access: 'read' }, { prefix: 'p/2/', access: 'readAndAppend' }]);
  assert.deepEqual([readablePrefixes(grants, 'q/7/'), readablePrefixes(undefined)], [[{ prefix: 'q/7/', access: 'read' }], []]);
});
