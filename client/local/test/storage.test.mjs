import assert from 'node:assert/strict';
import { join } from 'node:path';
import { memoryStore } from '../target/varve-local.js';
import { journalIn, OFFLINE, scenario } from './scenario.mjs';

const photo = (n) => ({ source: `photos/${n}`, type: 'Taken', key: 'image', data: 'x'.repeat(10_000) });

async function send(varve, events) {
  await varve.append(events);
  await varve.drained().catch(({ code }) => assert.equal(code, 'REJECTED'));
  await varve.close();
}

scenario('the oldest sent events are dropped, but no rejected one and none of an earlier release', async (gateway, open) => {
  gateway.refuse = ({ source }) => source === 'photos/rejected' && { status: 400, code: 'INVALID_ARGUMENT' };
  const options = { store: memoryStore(), maxSentBytes: 36_000 };
  await send(await open('a', options), [photo('released')]);
  await options.store.open();
  await options.store.transaction('cache', async (tx) => tx.clear('sentSizes'));
  for (const n of ['rejected', 9, 8, 7, 6, 5, 4, 3, 2, 1]) await send(await open('a', options), [photo(n)]);

  const list = (await open('a', { ...options, ...OFFLINE })).list('photos/');
  await list.ready;
  assert.deepEqual([...list.state.keys()], [1, 2, 3, 'rejected', 'released'].map((n) => `photos/${n}`));
  const count = async (table) => (await options.store.transaction('read', (tx) => tx.scan(table, 'photos/', undefined, 99))).length;
  assert.deepEqual([await count('scopes'), await count('sentSizes')], [4, 3]);
});

scenario('the events that wait for reducers share that limit', async (gateway, open) => {
  const options = { store: memoryStore(), maxSentBytes: 36_000 };
  const counter = (varve, n) => varve.source(`photos/${n}`, { reduce: (count) => count + 1, initial: 0 });
  for (let n = 0; n < 5; n++) {
    const varve = await open('a', options);
    const view = counter(varve, n);
    await view.ready.then(view.close);
    await send(varve, [{ ...photo(n), key: undefined }]);
  }
  const offline = await open('a', { ...options, ...OFFLINE });
  const views = [0, 1, 2, 3, 4].map((n) => counter(offline, n));
  assert.deepEqual(await Promise.all(views.map((view) => view.ready.then(() => view.state))), [0, 0, 1, 1, 1]);
  await assert.rejects(open('b', { maxSentBytes: '1 MB' }), { field: 'maxSentBytes' });
});

scenario('a journal is compacted across short runs', async (gateway, open, root) => {
  for (let run = 0; run < 10; run++) await send(await open('a'), Array(50).fill({ ...photo(1), key: undefined }));
  assert.ok(journalIn(join(root, 'a')).length < 5e6);
});
