import assert from 'node:assert/strict';
import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { eventually } from './fake-gateway.mjs';
import { scenario } from './scenario.mjs';

const signer = {
  async generateKey() {
    const { publicKey, privateKey } = generateKeyPairSync('ec', {
      namedCurve: 'P-256', publicKeyEncoding: { type: 'spki', format: 'der' }, privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    });
    return { publicKey: publicKey.subarray(-65), privateKey };
  },
  sign: async (key, message) => sign('sha256', message, { key, dsaEncoding: 'ieee-p1363' }),
  sha256: async (message) => createHash('sha256').update(message).digest(),
};

scenario('events stay pending while the signer fails', async (gateway, open) => {
  const first = await open('a', { signer });
  await first.close();
  const locked = { ...signer, sign: () => Promise.reject(new Error('the keystore is locked')) };
  const varve = await open('a', { signer: locked });
  await varve.source('s').append({ type: 'T' });
  await eventually('the status says why', () => varve.status.error?.detail === 'signer.sign failed: the keystore is locked');
  locked.sign = signer.sign;
  await varve.drained();
  assert.equal(gateway.events[0].clientId, first.clientId);
});

scenario('an invalid signer is refused, and leaves a usable store', async (_gateway, open) => {
  await assert.rejects(open('a', { signer: null }), { field: 'signer.generateKey' });
  for (const [method, broken, detail] of [
    ['sign', undefined, /must be a function/],
    ['generateKey', () => ({ publicKey: new Uint8Array(33), privateKey: 'k' }), /uncompressed/],
    ['generateKey', async () => ({ ...(await signer.generateKey()), privateKey: new Uint8Array(32) }), /a string/],
    ['sign', (key, message) => sign('sha256', message, key), /not DER/],
    ['sha256', () => 'x'.repeat(32), /Uint8Array of 32 bytes/],
  ]) {
    await assert.rejects(open('a', { signer: { ...signer, [method]: broken } }), { code: 'INVALID_ARGUMENT', field: `signer.${method}`, detail });
  }
  await open('a', { signer });
});

scenario('a store cannot switch between a signer and Web Crypto', async (_gateway, open) => {
  await (await open('a', { signer })).close();
  await assert.rejects(open('a'), { field: 'signer', detail: /open it with the/ });
  await (await open('b')).close();
  await assert.rejects(open('b', { signer }), { field: 'signer', detail: /open it without/ });
});
