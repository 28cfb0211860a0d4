import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from './fake-gateway.mjs';
import { journalIn, scenario } from './scenario.mjs';

scenario('an erased event leaves the journal', async (gateway, open, root) => {
  const journal = () => journalIn(join(root, 'a'));
  const source = (await open('a')).source('s');
  const position = gateway.append({ source: 's', type: 'T', key: 'erased', data: 'secret' });
  gateway.append({ source: 's', type: 'T', key: 'other', data: 'stays' });
  await eventually('both are cached', () => journal().includes('secret') && journal().includes('stays'));

  gateway.append({ source: 's', type: '_varve/ErasureNotice', data: { positions: [position] } });
  await eventually('one is left', () => journal().includes('stays') && !journal().includes('secret'));
  assert.deepEqual([...source.state.keys()], ['other']);
});

scenario('an event that a restore has lost leaves the journal', async (gateway, open, root) => {
  const journal = () => journalIn(join(root, 'a'));
  const varve = await open('a', { keep: ['s'] });
  gateway.append({ source: 's', type: 'T', key: 'other', data: 'stays' });
  gateway.append({ source: 's', type: 'T', key: 'lost', data: 'secret' });
  await eventually('both are stored', () => journal().includes('secret')).then(varve.close);
  gateway.restore(1);

  await open('a', { keep: ['s'], onError() {} });
  await eventually('one is left', () => journal().includes('stays') && !journal().includes('secret'));
});

scenario('a copy of an older self does not take a number that is gone for its own', async (gateway, open, root) => {
  await (await open('a')).close();
  cpSync(join(root, 'a'), join(root, 'copy'), { recursive: true });
  const original = await open('a');
  await original.source('s').append({ type: 'T', data: 'erased since' });
  await original.drained();
  const { bufferId } = original;
  await original.close();

  // The log answers so for a number whose event it cannot compare any more.
  const uncompared = (url, request) => {
    const run = String(url).includes('/v1/push') && JSON.parse(request.body);
    if (run?.bufferId !== bufferId) return fetch(url, request);
    const body = { logIdentity: gateway.logIdentity, bufferId, landedThrough: 1, head: 1, positions: [{ clientSeq: 1, position: 1 }], uncomparedThrough: 1 };
    return Promise.resolve(globalThis.Response.json(body));
  };
  const copy = await open('copy', { fetch: uncompared });
  await copy.source('s').append({ type: 'T', data: 'new' });
  await copy.drained();
  assert.deepEqual(gateway.events.map((event) => event.data), ['erased since', 'new']);
  assert.notEqual(copy.bufferId, bufferId);
});
