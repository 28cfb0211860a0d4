// Runs docs/local-stores.md in an application that has the packed package. The argument is the checkout.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import test from 'node:test';
import { runInNewContext } from 'node:vm';
import Metro from 'metro';
import { openVarve } from 'varve-local';

const checkout = process.argv[2];
const { eventually, FakeGateway, FAST } = await import(`${checkout}/client/local/test/fake-gateway.mjs`);
const TEXT = 'Nordwand ü € 😀';

for (const [, name, code] of readFileSync(`${checkout}/docs/local-stores.md`, 'utf8').matchAll(/<!-- run: (\S+) -->\n```js\n(.*?)```/gs)) {
  writeFileSync(`manual-${name}.js`, code);
}
writeFileSync('my-backend.js', `export { memoryStorage as createStorage } from '${checkout}/client/local/test/backends.mjs';`);

const { code: bundle } = await Metro.runBuild(await Metro.loadConfig(), { entry: 'app.js', platform: 'android', minify: false, unstable_transformProfile: 'hermes-stable' });

/** Takes the polyfill's signal, and delivers the body byte by byte. */
async function streamingFetch(url, { signal, ...init }) {
  const controller = new AbortController();
  signal.addEventListener('abort', () => controller.abort());
  if (signal.aborted) controller.abort();
  const { status, headers, body } = await fetch(url, { ...init, signal: controller.signal });
  const split = new globalThis.TransformStream({ transform: (chunk, out) => chunk.forEach((byte) => out.enqueue(Uint8Array.of(byte))) });
  return { status, headers, body: body && body.pipeThrough(split) };
}

/** A test whose `open` starts the application in a new context, always on the same database. */
function onDevice(name, run) {
  test(name, { timeout: 120_000 }, async (t) => {
    const gateway = await new FakeGateway().start();
    const db = new DatabaseSync(':memory:');
    const [clients, errors] = [[], []];
    t.after(() => Promise.all(clients.map((varve) => varve.close())).finally(() => gateway.stop()));
    const expo = {
      fetch: streamingFetch,
      getRandomValues: (bytes) => crypto.getRandomValues(bytes),
      openDatabaseSync: () => ({ getAllAsync: async (sql, params) => db.prepare(sql).all(...params) }),
    };
    // Hermes has the first three, and React Native's native side adds the others.
    const native = ['TextEncoder', 'atob', 'btoa', 'console', 'performance', 'queueMicrotask', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'];
    await run(gateway, async (options) => {
      const context = { expo, setImmediate: globalThis.queueMicrotask, ...Object.fromEntries(native.map((key) => [key, globalThis[key]])) };
      runInNewContext(bundle, context, { contextCodeGeneration: { strings: false, wasm: false } });
      clients.push(await context.app.open({ gateway: gateway.url, timing: FAST, onError: (error) => errors.push(error), ...options }));
      return clients.at(-1);
    }, errors);
  });
}

const loginAs = (sub) => ({ token: () => `e30.${Buffer.from(JSON.stringify({ iss: 'test', sub })).toString('base64url')}.x` });

test("Hermes' compiler accepts the bundle", () => {
  writeFileSync('app.bundle', bundle);
  execFileSync(`node_modules/hermes-compiler/hermesc/${process.platform === 'darwin' ? 'osx' : 'linux64'}-bin/hermesc`, ['-O', '-w', '-emit-binary', '-out', 'app.hbc', 'app.bundle']);
});

onDevice('reads a snapshot, streams, pushes, and restarts offline', async (gateway, open, errors) => {
  const append = (key) => gateway.append({ source: 'job/ä', type: 'T', key, data: TEXT });
  const counter = (varve) => varve.source('job/ä', { reduce: (count) => count + 1, initial: 0, cacheAs: 'count' });
  append('snapshot');
  const varve = await open({ keep: ['job/'] });
  const [list, count] = [varve.list('job/'), counter(varve)];
  await eventually('the stream is open', () => list.caughtUp && gateway.streams.size > 0);
  append('stream');
  await varve.append([{ source: 'job/ä', type: 'T', key: 'push', data: TEXT }, { source: 'photo', type: 'T', data: Uint8Array.of(0, 255) }]);
  const intent = await varve.intend({ type: 'Close' });
  await varve.drained();
  gateway.decide(gateway.undecided[0], { reason: TEXT });
  assert.equal((await varve.verdict(intent.id)).reason, TEXT);
  assert.deepEqual([gateway.events[2].data, gateway.events[3].dataBase64], [TEXT, 'AP8=']);
  await eventually('the views have it all', () => list.position >= 3 && count.position >= 3);
  await varve.close();
  assert.deepEqual(errors, []);

  const offline = await open({ fetch: () => Promise.reject(new Error('no network')) });
  const [source, cachedCount] = [offline.source('job/ä'), counter(offline)];
  await Promise.all([source.ready, cachedCount.ready]);
  assert.deepEqual([...source.state].map(([key, { data }]) => [key, data]), [['push', TEXT], ['snapshot', TEXT], ['stream', TEXT]]);
  assert.deepEqual([cachedCount.state, offline.clientId], [3, varve.clientId]);
});

onDevice('each login has its own key until it signs out', async (gateway, open) => {
  for (const [sub, end] of [['Zoë', 'close'], ['Zoé', 'signOut'], ['Zoë', 'close'], ['Zoé', 'close']]) {
    const varve = await open(loginAs(sub));
    await varve.source('s').append({ type: 'T' });
    await varve.drained();
    await varve[end]();
  }
  const ids = gateway.events.map(({ clientId }) => clientId);
  assert.deepEqual(ids.map((id) => ids.indexOf(id)), [0, 1, 0, 3]);
});

onDevice('errors name what the runtime lacks', async (_gateway, open) => {
  await assert.rejects(async () => open({ signer: undefined }), { code: 'INVALID_ARGUMENT', field: 'signer', detail: /no Web Crypto/ });
  await assert.rejects(async () => open({ store: undefined }), { field: 'store', detail: /sqliteStore/ });
  const varve = await open({ fetch: async () => ({ status: 200, headers: new Map(), text: async () => '{}' }) });
  await varve.source('s').append({ type: 'T' });
  assert.match((await eventually('the status has an error', () => varve.status.error)).detail, /expo\/fetch/);
  assert.equal(varve.status.pending, 1);
});

test("the manual's node:sqlite store works", async (t) => {
  const gateway = await new FakeGateway().start();
  t.after(() => gateway.stop());
  const varve = await openVarve({ gateway: gateway.url, store: (await import('./manual-node.js')).store });
  await varve.source('s').append({ type: 'T' });
  await varve.drained();
  await varve.signOut();
  assert.equal(gateway.head, 1);
});

await import('./manual-contract.js');
