import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MockNode } from './mock-node.js';

test('an update sends only the given settings, including zero durations', async (context) => {
  const [node, client] = await MockNode.start(context);

  await client.groups.update('g', { attempts: 3, retryParkedMs: 0 });

  const { attempts, maxBehind, timeToAnswer, retryParked } = node.groups[0] ?? {};
  assert.deepEqual([attempts, maxBehind, timeToAnswer, retryParked], [3, 0, undefined, { seconds: 0n, nanos: 0 }]);
});

test('create takes a retryParkedMs of at least a second', async (context) => {
  const [node, client] = await MockNode.start(context);
  const call = (retryParkedMs: number) => client.groups.create('g', { retryParkedMs });
  assert.equal((await call(1000)).retryParkedMs, 1000);
  await assert.rejects(call(999), { code: 'INVALID_ARGUMENT', field: 'retryParkedMs' });
  assert.equal(node.groups.length, 1);
});

test('describe lists failing sources', async (context) => {
  const [node, client] = await MockNode.start(context);
  const source = { log: 'default', source: 's', version: 2n, position: 9n, attempts: 3, error: 'no template' };
  node.description = { group: { name: { name: 'g' } }, failingSources: 1n, failing: [source] };

  const { failingSources, failing } = await client.groups.describe('g');

  assert.deepEqual([failingSources, failing], [1n, [source]]);
});
