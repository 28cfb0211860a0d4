import assert from 'node:assert/strict';
import { join } from 'node:path';
import { memoryStore } from '../target/varve-local.js';
import { eventually, seeded } from './fake-gateway.mjs';
import { journalIn, OFFLINE, scenario } from './scenario.mjs';

const set = (source, key, data) => ({ source, type: 'Set', key, data });
const keys = (state) => [...state].map(([key, { data, pending }]) => `${key}=${data}${pending ? '?' : ''}`).join(' ');
const text = ({ state }) => [...state].map(([source, ofSource]) => `${source}: ${keys(ofSource)}`).join(', ');
const shows = (list, expected) => eventually(`the list shows ${expected}`, () => text(list) === expected);
const streaming = (gateway, holds) => eventually('the stream is open', () => [...gateway.streams].some(({ query }) => holds(query)));

scenario('a list loads a snapshot with progress, and then tells which sources change', async (gateway, open) => {
  gateway.pageEvents = 2;
  for (const event of [set('job/b', 'x', 0), set('job/b', 'x', 1), set('job/a', 'x', 2), set('job/b', 'y', 3), set('other', 'x', 4)]) gateway.append(event);
  const list = (await open('a')).list('job/');
  const told = [];
  list.onChange(({ loaded, changed }) => told.push(loaded > 0 ? loaded : [...changed].sort().join()));
  await list.ready;
  assert.equal(text(list), 'job/a: x=2, job/b: x=1 y=3');
  assert.ok(!gateway.requests.some(({ path }) => path === '/v1/events'));

  gateway.append(set('job/0', 'x', 5));
  await shows(list, 'job/0: x=5, job/a: x=2, job/b: x=1 y=3');
  gateway.append({ source: 'job/a', type: 'Set', key: 'x', tombstone: true });
  await shows(list, 'job/0: x=5, job/b: x=1 y=3');
  assert.deepEqual(told.filter(Boolean), [2, 'job/a,job/b', 'job/0', 'job/a']);
});

scenario('a list has own events and intents on top, also after a reload without a network', async (gateway, open) => {
  gateway.append(set('job/a', 'x', 1));
  const first = await open('a');
  const list = first.list('job/');
  await list.append('job/b', { type: 'Set', key: 'x', data: 2 });
  await shows(list, 'job/a: x=1, job/b: x=2');
  first.simulateOffline(true);
  await first.source('job/a').append({ type: 'Set', key: 'x', data: 3 });
  await first.intend({ type: 'Claim', data: 4, source: 'job/c', key: 'x' });
  assert.deepEqual([text(list), list.pending], ['job/a: x=3?, job/b: x=2, job/c: x=4?', 1]);
  await first.close();

  const second = await open('a', OFFLINE);
  const cached = second.list('job/');
  await cached.ready;
  assert.equal(text(cached), 'job/a: x=3?, job/b: x=2, job/c: x=4?');
  await second.close();

  const third = await open('a');
  const online = third.list('job/');
  await third.drained();
  gateway.decide(gateway.undecided[0], [set('job/c', 'x', 5)]);
  await shows(online, 'job/a: x=3, job/b: x=2, job/c: x=5');
});

async function firstState(varve, name, options) {
  const source = varve.source(name, options);
  await source.ready;
  return keys(source.state);
}

async function cacheList(open, prefix, options) {
  const varve = await open('a');
  const list = varve.list(prefix, options);
  await eventually('it has caught up', () => list.caughtUp);
  await varve.close();
}

scenario('a source of an open list opens offline, and catches up later', async (gateway, open) => {
  for (const event of [set('job/a', 'x', 1), set('job/ab', 'y', 2)]) gateway.append(event);
  const varve = await open('a');
  const list = varve.list('job/');
  await list.ready;
  varve.simulateOffline(true);
  await list.append('job/a', { type: 'Set', key: 'own', data: 3 });
  const source = varve.source('job/a');
  await source.ready;
  assert.equal(keys(source.state), 'own=3? x=1');
  gateway.append(set('job/a', 'z', 4));
  varve.simulateOffline(false);
  await eventually('it has caught up', () => keys(source.state) === 'own=3 x=1 z=4');
  list.close();
  gateway.append(set('job/a', 'z', 5));
  await eventually('it is ahead of the list', () => keys(source.state) === 'own=3 x=1 z=5');
  await varve.close();
  assert.equal(await firstState(await open('a', OFFLINE), 'job/a'), 'own=3 x=1 z=5');
});

scenario('after a reload a source has the newest event that any list has synced', async (gateway, open) => {
  for (const [data, prefix, keyPrefix] of [[1, 'j', ''], [2, 'job/', ''], [3, 'job/', 'x'], [4, 'other/', '']]) {
    for (const key of ['x', 'y']) gateway.append(set('job/a', key, data));
    await cacheList(open, prefix, { keyPrefix });
  }
  const varve = await open('a', OFFLINE);
  assert.equal(await firstState(varve, 'job/a'), 'x=3 y=2');
  assert.equal(await firstState(varve, 'job/a', { keyPrefix: 'x' }), 'x=3');
  assert.equal(await firstState(varve, 'job/a', { keyPrefix: 'y' }), 'y=2');
});

scenario('a source that a cached list lacks waits for the log', async (gateway, open) => {
  gateway.append(set('job/a', 'x', 1));
  await cacheList(open, 'job/');
  gateway.append(set('job/b', 'x', 2));
  assert.equal(await firstState(await open('a'), 'job/b'), 'x=2');
});

scenario("an erasure that only a list has seen also leaves a source that was synced by name", async (gateway, open, root) => {
  const [erased] = [gateway.append(set('job/a', 'x', 'secret')), gateway.append(set('job/b', 'x', 'stays'))];
  const first = await open('a');
  await first.source('job/a').ready;
  await first.close();
  gateway.erase(erased);
  await cacheList(open, 'job/');
  assert.doesNotMatch(journalIn(join(root, 'a')), /secret/);
  assert.equal(await firstState(await open('a', OFFLINE), 'job/a'), '');
  await eventually('it has left the journal', () => /^(?!.*secret).*stays/s.test(journalIn(join(root, 'a'))));
});

scenario('landed events leave the buffer once a list has cached them', async (gateway, open) => {
  const store = memoryStore();
  const list = (await open('a', { store })).list('job/', { keyPrefix: 'x' });
  await list.ready;
  await Promise.all(['x', 'y'].map((key) => list.append(`job/${key}`, { type: 'Set', key, data: 1 })));
  assert.deepEqual([text(list), list.pending], ['job/x: x=1?', 1]);
  await eventually('the buffer is empty', async () => (await store.load()).entries.length === 0);
  assert.equal(text(list), 'job/x: x=1');
});

scenario('what is erased or has expired leaves a list and its cache', async (gateway, open, root) => {
  const journal = () => journalIn(join(root, 'a'));
  const [erased, expired] = [gateway.append(set('job/a', 'x', 'secret')), gateway.append(set('job/b', 'x', 'old')), gateway.append(set('job/c', 'x', 'stays'))];
  const first = await open('a');
  const list = first.list('job/');
  await eventually('it is cached', () => journal().includes('secret'));
  gateway.erase(erased);
  await eventually('it has left the journal', () => /^(?!.*secret).*stays/s.test(journal()));
  assert.equal(text(list), 'job/b: x=old, job/c: x=stays');
  await first.close();

  gateway.expire(expired);
  gateway.expire(gateway.append(set('job/b', 'x', 'missed')));
  await shows((await open('a')).list('job/'), 'job/c: x=stays');
  await eventually('it has left the journal', () => /^(?!.*"old").*stays/s.test(journal()));
});

for (const [source, reloads] of [['other', false], ['job/b', true]]) {
  scenario(`a list that missed 100,001 events of ${source} ${reloads ? 'loads a snapshot' : 'resumes'}`, async (gateway, open) => {
    const first = await open('a');
    await first.list('job/').ready;
    await first.close();
    for (let position = 1; position <= 100_001; position++) gateway.events.push({ position, source, type: 'T' });
    gateway.append(set('job/a', 'x', 1));
    gateway.requests.length = 0;
    await shows((await open('a')).list('job/'), 'job/a: x=1');
    const count = (wanted) => gateway.requests.filter(({ path }) => path === wanted).length;
    assert.equal(count('/v1/latest') > 0, reloads);
    assert.ok(count('/v1/events') < 30);
  });
}

scenario('a part of a source has only its keys', async (gateway, open) => {
  for (const key of ['a1', 'b1']) gateway.append(set('big', key, 1));
  const errors = [];
  const varve = await open('a', { onError: (error) => errors.push(error) });
  const part = varve.source('big', { keyPrefix: 'a' });
  const count = varve.source('big', { keyPrefix: 'b', reduce: (n) => n + 1, initial: 0 });
  await streaming(gateway, (query) => query.getAll('keyPrefix').join() === 'a,b');
  await part.append({ type: 'Set', key: 'b2', data: 2 });
  for (const key of ['c1', 'a2']) gateway.append(set('big', key, 3));
  await eventually('the parts show theirs', () => keys(part.state) === 'a1=1 a2=3' && count.state === 2 && count.pending === 0);

  // The whole source must not take the parts' stream, or their cache, for its own.
  const whole = varve.source('big');
  await whole.ready;
  gateway.append(set('big', 'c2', 4));
  await eventually('the whole shows all', () => keys(whole.state) === 'a1=1 a2=3 b1=1 b2=2 c1=3 c2=4');
  assert.deepEqual(errors, []);
});

scenario('bad input is refused by name, and a list counts as one of 1,024', async (gateway, open) => {
  const varve = await open('a', OFFLINE);
  assert.throws(() => varve.list(''), { field: 'prefix' });
  assert.throws(() => varve.list('job/', { reduce: 0 }), { field: 'reduce' });
  assert.throws(() => varve.source('s', { keyPrefix: 1 }), { field: 'keyPrefix' });
  await assert.rejects(varve.list('job/').append('other', { type: 'T' }), { field: 'source' });
  await assert.rejects(varve.list('job/').append('job/\0', { type: 'T' }), { field: 'source' });
  for (let n = 1; n < 1024; n++) varve.source(`s${n}`);
  assert.throws(() => varve.list('more/'), { field: 'prefix', detail: /1024/ });
});

for (const seed of [1, 2, 3]) {
  scenario(`under faults and reloads a list comes to what the log has, seed ${seed}`, async (gateway, open) => {
    const random = seeded(seed);
    const pick = (n) => Math.floor(random() * n);
    gateway.pageEvents = 4;
    gateway.fault = () => (random() < 0.15 ? ['cut-before', 'cut-after', 'twice'][pick(3)] : null);
    let varve = await open('a');
    let list = varve.list('job/');
    for (let n = 0; n < 120; n++) {
      const { source, ...event } = { ...set(`job/${pick(8)}`, `k${pick(3)}`, `${n}`.padEnd(pick(2) * 80, '.')), tombstone: random() < 0.2 };
      if (random() < 0.5) gateway.append({ source, ...event });
      else await list.append(source, event);
      if (random() < 0.2) await varve.drained();
      if (random() < 0.05) gateway.cutStreams();
      if (random() > 0.05) continue;
      await varve.close();
      varve = await open('a');
      list = varve.list('job/');
    }
    await varve.drained();
    const newest = new Map(gateway.events.map((event) => [`${event.source} ${event.key}`, event]));
    const expected = [...newest].filter(([, { tombstone }]) => !tombstone).map(([name, { data }]) => `${name} ${data}`).sort().join();
    const flat = ({ state }) => [...state].flatMap(([source, ofSource]) => [...ofSource].map(([key, { data }]) => `${source} ${key} ${data}`)).join();
    await eventually('it has converged', () => list.position === gateway.head && flat(list) === expected);
    await varve.close();
    const cached = (await open('a', OFFLINE)).list('job/');
    await cached.ready;
    assert.equal(flat(cached), expected);
  });
}
