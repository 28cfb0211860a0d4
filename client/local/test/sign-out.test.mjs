import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { fileStore, memoryStore, openVarve } from '../target/varve-local.js';
import { FakeGateway, FAST } from './fake-gateway.mjs';

/** Who signs out leaves nothing behind, and loses nothing that was not sent. */

async function signOut(makeStore) {
  const gateway = await new FakeGateway().start();
  try {
    const options = { gateway: gateway.url, timing: FAST };
    const varve = await openVarve({ ...options, store: makeStore() });
    assert.deepEqual(Object.keys(varve.publicKey).sort(), ['crv', 'kty', 'x', 'y']);
    await varve.source('s').append({ type: 'T', key: 'landed' });
    await varve.drained();
    varve.simulateOffline(true);
    await varve.source('s').append({ type: 'T', key: 'waits' });
    await assert.rejects(varve.signOut(), { code: 'UNSENT', detail: /^1 events/ });
    varve.simulateOffline(false);
    await varve.drained();
    assert.equal(gateway.tokens.size, 1);

    await varve.signOut();

    assert.equal(gateway.tokens.size, 0);
    assert.throws(() => varve.source('s'), { code: 'CLOSED' });
    const next = await openVarve({ ...options, store: makeStore() });
    assert.notEqual(next.clientId, varve.clientId);
    assert.notEqual(next.bufferId, varve.bufferId);
    await next.signOut({ discardUnsent: true });
    assert.equal(gateway.events.length, 2);
  } finally {
    await gateway.stop();
  }
}

test('in memory', async () => {
  const store = memoryStore();
  await signOut(() => store);
});

test('in a directory', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'varve-sign-out-'));
  try {
    await signOut(() => fileStore(directory));
    assert.equal(existsSync(join(directory, 'key.json')), false);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('what waits for another log is not given up', async () => {
  const gateways = [await new FakeGateway().start(), await new FakeGateway().start()];
  const store = memoryStore();
  const open = (gateway) => openVarve({ gateway: gateway.url, timing: FAST, store });
  try {
    const first = await open(gateways[0]);
    await first.source('s').append({ type: 'T' });
    await first.drained();
    first.simulateOffline(true);
    await first.source('s').append({ type: 'T' });
    await first.close();
    const second = await open(gateways[1]);

    await assert.rejects(second.signOut(), { code: 'UNSENT' });

    const again = await open(gateways[0]);
    await again.drained();
    assert.equal(gateways[0].events.length, 2);
    await again.signOut();
  } finally {
    await Promise.all(gateways.map((gateway) => gateway.stop()));
  }
});
