import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from './fake-gateway.mjs';
import { scenario } from './scenario.mjs';

const large = (word) => word.repeat(100);
const streams = (gateway) => gateway.requests.filter(({ path }) => path === '/v1/stream').length;

/** Opens the source `s`, and resolves once the stream follows it. */
async function following(gateway, varve) {
  const source = varve.source('s');
  await eventually('the stream is open', () => gateway.streams.size === 1 && varve.status.state === 'online');
  return source;
}

/** The log's copy of a key's event, once it shows. */
const logged = (source, key) => eventually(`${key} comes from the log`, () => source.state.get(key)?.version && source.state.get(key));

scenario('the stream does not bring back the payloads that a device has pushed', async (gateway, open) => {
  const source = await following(gateway, await open('a'));
  const [{ response }] = gateway.streams;
  const before = response.socket.bytesWritten;
  await source.append({ type: 'T', key: 'json', data: { text: large('a').repeat(100) } });
  await source.append({ type: 'T', key: 'bytes', data: new Uint8Array(10_000).fill(7) });
  assert.deepEqual((await logged(source, 'bytes')).data, new Uint8Array(10_000).fill(7));
  assert.deepEqual(await logged(source, 'json'), gateway.events[0]);
  assert.ok(response.socket.bytesWritten - before < 1000);
  assert.equal(streams(gateway), 1);
});

scenario('a payload whose push was not answered comes with the next stream', async (gateway, open) => {
  const source = await following(gateway, await open('a'));
  gateway.fault = ({ path }) => (path === '/v1/push' ? 'cut-after' : null);
  await source.append({ type: 'T', key: 'k', data: large('a') });
  assert.equal((await logged(source, 'k')).data, large('a'));
  assert.equal(streams(gateway), 2);
});

scenario("a copy of the store does not take its own payload for the original's", async (gateway, open, root) => {
  await (await open('a')).close();
  cpSync(join(root, 'a'), join(root, 'copy'), { recursive: true });
  const cut = (url, request) => (String(url).includes('/v1/push') ? Promise.reject(new Error('cut')) : fetch(url, request));
  const copy = await following(gateway, await open('copy', { fetch: cut }));
  await copy.append({ type: 'T', key: 'mine', data: large('copy') });
  await (await open('a')).source('s').append({ type: 'T', key: 'theirs', data: large('original') });
  assert.equal((await logged(copy, 'theirs')).data, large('original'));
});
