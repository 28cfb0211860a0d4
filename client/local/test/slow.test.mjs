import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { memoryStore, openVarve } from '../target/varve-local.js';
import { eventually, FakeGateway, FAST } from './fake-gateway.mjs';

/** Any link that carries bytes makes progress, and one source stops no other. */

async function start(t, options) {
  const gateway = await new FakeGateway().start();
  const varve = await openVarve({ gateway: gateway.url, timing: { ...FAST, requestTimeoutMs: 200 }, store: memoryStore(), ...options });
  t.after(async () => {
    await varve.close();
    await gateway.stop();
  });
  return { gateway, varve };
}

/** Carries 150 bytes a millisecond each way, and cuts an answer that is longer than `most`. */
const slowly = (most = Infinity) => async (url, init) => {
  await sleep((init.body?.length ?? 0) / 150, undefined, { signal: init.signal });
  const answer = await fetch(url, init);
  let bytes = 0;
  const link = new globalThis.TransformStream({
    async transform(chunk, out) {
      for (let i = 0; i < chunk.length; i += 3000) {
        if ((bytes += Math.min(3000, chunk.length - i)) > most) throw new Error('cut');
        await sleep(Math.min(3000, chunk.length - i) / 150, undefined, { signal: init.signal });
        out.enqueue(chunk.subarray(i, i + 3000));
      }
    },
  });
  return new globalThis.Response(answer.body?.pipeThrough(link) ?? null, answer);
};

test('a backlog, and an event that alone takes longer than the timeout, land', async (t) => {
  const { gateway, varve } = await start(t, { fetch: slowly() });
  varve.simulateOffline(true);
  const source = varve.source('s');
  for (let i = 0; i < 30; i++) await source.append({ type: 'T', key: `k${i}`, data: 'x'.repeat(i === 20 ? 60_000 : 5000) });
  source.close();
  varve.simulateOffline(false);
  await varve.drained();
  assert.equal(gateway.events.length, 30);
});

for (const [name, most] of [['takes longer than the timeout', Infinity], ['is cut on the way', 40_000]]) {
  test(`a state whose page ${name} comes, and shows its progress`, async (t) => {
    const { gateway, varve } = await start(t, { fetch: slowly(most) });
    gateway.pageEvents = 100;
    for (let i = 0; i < 200; i++) gateway.append({ source: 's', type: 'T', key: `k${i}`, data: 'x'.repeat(500) });
    const source = varve.source('s');
    const loaded = [];
    source.onChange((change) => loaded.push(change.loaded));
    await eventually('the source to be read', () => source.caughtUp);
    assert.equal(source.state.size, 200);
    const progress = loaded.filter((count) => count > 0);
    assert.ok(progress.length > 0);
    assert.deepEqual(progress, progress.toSorted((a, b) => a - b), 'a cut does not begin it anew');
    assert.equal(source.loaded, 0);
  });
}

test('a large state is shown whole, and the page runs while it is put together', async (t) => {
  const { gateway, varve } = await start(t, { timing: FAST });
  for (let position = 1; position <= 9000; position++) gateway.events.push({ position, source: 's', type: 'T', key: `k${position}` });
  const source = varve.source('s');
  const [told, between] = [new Set(), new Set()];
  source.onChange(({ state }) => told.add(state.size));
  while (!source.caughtUp) between.add(await new Promise((resolve) => globalThis.setImmediate(() => resolve(source.state.size))));
  assert.deepEqual([...told], [0, 9000]);
  assert.ok([...between].some((size) => size > 0 && size < 9000));
});

test('a source that may no longer be read says so, and the others go on', async (t) => {
  let refused = false;
  const problem = () => globalThis.Response.json({ code: 'PERMISSION_DENIED', detail: 'no grant' }, { status: 403 });
  const { gateway, varve } = await start(t, { timing: FAST, fetch: (url, init) => (refused && url.includes('source=a') ? problem() : fetch(url, init)) });
  const [a, b] = [varve.source('a'), varve.source('b')];
  await eventually('both to be followed', () => varve.status.state === 'online');
  refused = true;
  gateway.cutStreams();
  await eventually('the refusal', () => a.error?.code === 'PERMISSION_DENIED' && varve.status.state === 'online');
  gateway.append({ source: 'b', type: 'T', key: 'new' });
  await eventually('the other source to go on', () => b.state.has('new'));
  assert.equal(b.error, undefined);

  refused = false;
  gateway.append({ source: 'a', type: 'T', key: 'again' });
  await eventually('the source to be read again', () => a.state.has('again') && a.error === undefined);
});
