import test from 'node:test';
import assert from 'node:assert/strict';
import { memoryStore, openVarve } from '../target/varve-local.js';
import { eventually, FakeGateway, FAST } from './fake-gateway.mjs';

/** Much at once, and in one order everywhere. */

const TIMEOUT = { timeout: 60_000 };

/** The CPU time that it takes to send so many events, in ms. */
async function drain(gateway, count) {
  let source = null;
  // The answer comes after the stream has brought the events, as over a mobile network.
  const slow = async (url, init) => {
    const response = await fetch(url, init);
    if (url.includes('/push')) await eventually('the stream was faster', () => source.position >= gateway.head);
    return response;
  };
  const varve = await openVarve({ gateway: gateway.url, store: memoryStore(), timing: FAST, fetch: slow });
  source = varve.source(`many-${count}`);
  await eventually('it is followed', () => varve.status.state === 'online');
  varve.simulateOffline(true);
  await Promise.all(Array.from({ length: count }, (_, n) => source.append({ type: 'T', key: `k${n}`, data: n })));
  const before = process.cpuUsage();
  varve.simulateOffline(false);
  await varve.drained();
  const { user } = process.cpuUsage(before);
  assert.deepEqual([source.pending, source.state.size], [0, count]);
  await varve.close();
  return user / 1000;
}

test('sending what waits takes time in proportion to it', TIMEOUT, async () => {
  const gateway = await new FakeGateway().start();
  try {
    const few = await drain(gateway, 1_000);
    const many = await drain(gateway, 8_000);
    assert.ok(many < 20 * few, `${few} ms for 1,000 events, ${many} ms for 8 times as many`);
  } finally {
    await gateway.stop();
  }
});

test('a state is gone through in the same order on every client, and after a restart', TIMEOUT, async () => {
  const gateway = await new FakeGateway().start();
  const stores = [memoryStore(), memoryStore()];
  const open = (store, options) => openVarve({ gateway: gateway.url, store, timing: FAST, ...options });
  const clients = await Promise.all(stores.map((store) => open(store)));
  const views = clients.map((varve) => varve.source('s'));
  try {
    clients[0].simulateOffline(true);
    for (const key of ['d', 'b', 'ä']) await views[0].append({ type: 'T', key, data: 0 });
    for (const key of ['c', 'a', 'd']) await views[1].append({ type: 'T', key, data: 1 });
    await clients[1].drained();
    await views[1].append({ type: 'T', key: 'b', tombstone: true });
    clients[0].simulateOffline(false);
    await clients[0].drained();
    await eventually('both have all of it', () => views.every((view) => view.position === gateway.head && view.state.size === 5));
    const seen = [];
    for (const { state } of views) {
      const each = [];
      state.forEach((event, key) => each.push(key));
      seen.push([...state.keys()], [...state].map(([key]) => key), [...state.values()].map((event) => event.key), each);
    }
    for (const keys of seen) assert.deepEqual(keys, ['a', 'b', 'c', 'd', 'ä']);
    await clients[0].close();
    const again = await open(stores[0], { fetch: () => Promise.reject(new TypeError('no network')) });
    const view = again.source('s');
    await view.ready;
    assert.deepEqual([...view.state.keys()], ['a', 'b', 'c', 'd', 'ä']);
    await again.close();
  } finally {
    await Promise.all(clients.map((varve) => varve.close()));
    await gateway.stop();
  }
});
