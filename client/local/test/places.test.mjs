import test from 'node:test';
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { fileStore, memoryStore, openVarve } from '../target/varve-local.js';
import { eventually, FakeGateway, FAST } from './fake-gateway.mjs';

/** A buffer belongs to its log and its gateways: what was written for one log lands in no other. */

const RELEASED = fileURLToPath(new URL('released/', import.meta.url));
const NOBODY = 'http://127.0.0.1:1';

/** Two gateways of two logs, and what opens buffers, all ended with the test. */
function scenario(name, run) {
  test(name, { timeout: 60_000 }, async () => {
    const gateways = [await new FakeGateway().start(), await new FakeGateway().start()];
    const opened = [];
    const open = async (gateway, store, options = {}) => {
      const varve = await openVarve({ gateway: gateway.url ?? gateway, store, timing: FAST, ...options });
      opened.push(varve);
      return varve;
    };
    try {
      await run(...gateways, open);
    } finally {
      await Promise.all(opened.map((varve) => varve.close()));
      await Promise.all(gateways.map((gateway) => gateway.stop()));
    }
  });
}

async function write(varve, ...texts) {
  for (const data of texts) await varve.source('s').append({ type: 'T', key: data, data });
}
const texts = (gateway) => gateway.events.map((event) => event.data);
const offline = async () => {
  throw new TypeError('no network');
};

/** As the first release left a buffer: three events have landed (the answer about one was lost), two have not. */
function released() {
  const directory = mkdtempSync(join(tmpdir(), 'varve-released-'));
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
  for (const file of ['journal-1', 'key.json']) copyFileSync(join(RELEASED, file), join(directory, file));
  return directory;
}
const releasedLog = () => JSON.parse(readFileSync(join(RELEASED, 'log.json'), 'utf8'));

scenario('what was written offline for one log waits for it', async (a, b, open) => {
  const store = memoryStore();
  const first = await open(a, store);
  await write(first, 'a1');
  await first.drained();
  first.simulateOffline(true);
  await write(first, 'a2');
  await first.close();
  const second = await open(b, store);
  assert.equal(second.clientId, first.clientId);
  assert.notEqual(second.bufferId, first.bufferId);
  await write(second, 'b1');
  await second.drained();
  await second.close();
  assert.deepEqual([texts(a), texts(b)], [['a1'], ['b1']]);
  const third = await open(a, store);
  assert.equal(third.bufferId, first.bufferId);
  await third.drained();
  assert.deepEqual([texts(a), texts(b)], [['a1', 'a2'], ['b1']]);
});

scenario('nothing goes astray while no gateway answers', async (a, b, open) => {
  const store = memoryStore();
  const first = await open(a, store, { fetch: offline });
  await write(first, 'a1');
  await first.close();
  const second = await open(b, store, { fetch: offline });
  await write(second, 'b1');
  await second.close();
  const third = await open(a, store);
  await write(third, 'a2');
  await third.drained();
  await third.close();
  const fourth = await open(b, store);
  await fourth.drained();
  assert.deepEqual([texts(a), texts(b)], [['a1', 'a2'], ['b1']]);
});

scenario('a gateway that answers late, and has another log, gets only its own', async (a, b, open) => {
  const store = memoryStore();
  const first = await open(a, store);
  await write(first, 'a1');
  await first.drained();
  first.simulateOffline(true);
  await write(first, 'a2');
  await first.close();
  let answers = false;
  const errors = [];
  const late = { fetch: (...args) => (answers ? fetch(...args) : offline()), onError: (error) => errors.push(error.code) };
  const second = await open(b, store, late);
  await write(second, 'b1');
  answers = true;
  await eventually('it says so', () => errors.includes('OTHER_LOG'));
  await second.close();
  assert.deepEqual(texts(b), []);
  const third = await open(b, store);
  await third.drained();
  await third.close();
  const fourth = await open(a, store);
  await fourth.drained();
  assert.deepEqual([texts(a), texts(b)], [['a1', 'a2'], ['b1']]);
});

scenario('the same log under another address is the same buffer', async (a, b, open) => {
  const store = memoryStore();
  const first = await open(a, store);
  await write(first, 'a1');
  await first.drained();
  first.simulateOffline(true);
  await write(first, 'a2');
  await first.close();
  const second = await open(a.url.replace('127.0.0.1', 'localhost'), store);
  assert.equal(second.bufferId, first.bufferId);
  await second.drained();
  assert.deepEqual(texts(a), ['a1', 'a2']);
});

scenario('a list of gateways that changes bit by bit is the same place, offline too', async (a, b, open) => {
  const store = memoryStore();
  const first = await open(a, store, { gateway: [NOBODY, a.url], fetch: offline });
  await write(first, 'a1');
  await first.close();
  const second = await open(a, store);
  assert.equal(second.bufferId, first.bufferId);
  await second.drained();
  assert.deepEqual(texts(a), ['a1']);
});

scenario('a restored log behind the same gateway is told from another log', async (a, b, open) => {
  const store = memoryStore();
  const first = await open(a, store);
  await write(first, 'a1');
  await first.drained();
  first.simulateOffline(true);
  await write(first, 'a2');
  await first.close();
  a.restore(0);
  const errors = [];
  const second = await open(a, store, { onError: (error) => errors.push(error.code) });
  await second.drained();
  assert.ok(texts(a).includes('a2'));
  assert.ok(errors.includes('LOG_IDENTITY_CHANGED'));
});

scenario('what the first release stored is sent once, to its log', async (a, b, open) => {
  a.load(releasedLog());
  const directory = released();
  const stranger = await open(b, fileStore(directory));
  await write(stranger, 'b1');
  await stranger.drained();
  await stranger.close();
  assert.deepEqual(texts(b), ['b1']);
  const varve = await open(a, fileStore(directory));
  await varve.drained();
  assert.deepEqual(a.events.map((event) => [event.clientId, event.bufferId, event.clientSeq]), [1, 2, 3, 4, 5].map((seq) => [varve.clientId, varve.bufferId, seq]));
  const board = varve.source('board/main');
  await eventually('the board', () => board.caughtUp);
  assert.deepEqual([...board.state.keys()].sort(), ['1:2', '1:3', '1:4']);
});

scenario('what the first release stored is there offline', async (a, b, open) => {
  const varve = await open(a, fileStore(released()), { fetch: offline });
  const board = varve.source('board/main');
  await board.ready;
  assert.deepEqual([...board.state].map(([key, event]) => [key, event.pending ?? false]).sort(), [['1:2', false], ['1:3', true], ['1:4', true]]);
  assert.equal(board.pending, 3);
});

scenario('each log of a gateway has a buffer of its own', async (own, other, open) => {
  const asked = [];
  // The other gateway plays the tenant's log, at the address of the first.
  const fetch = (address, init) => {
    const url = new URL(address);
    const log = url.searchParams.get('log');
    asked.push(`${url.pathname.startsWith('/v1/identity')} ${log}`);
    url.searchParams.delete('log');
    return globalThis.fetch(new URL(url.pathname + url.search, other.url), init);
  };
  const store = released();
  const away = await open(own, fileStore(store), { fetch: offline });
  await write(away, 'for the default log');
  await away.close();

  const tenant = await open(own, fileStore(store), { log: 'tenant-a', fetch });
  await write(tenant, 'for the tenant');
  await tenant.drained();

  assert.deepEqual(texts(other), ['for the tenant']);
  assert.deepEqual([...new Set(asked)].sort(), ['false tenant-a', 'true null']);
  await assert.rejects(open(own, memoryStore(), { log: 'a b' }), { code: 'INVALID_ARGUMENT', field: 'log' });
});
