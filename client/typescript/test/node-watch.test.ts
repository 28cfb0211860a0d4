import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Metadata } from '@grpc/grpc-js';
import { NodeWatch } from '../src/transport/node-watch.js';
import { Nodes } from '../src/transport/nodes.js';
import { mockTimers } from './mock-timers.js';

test('a thousand streams share one probe, which stops with the last of them', async (context) => {
  mockTimers(context, 'Interval', 'Timeout');
  const probed: string[] = [];
  const watch = new NodeWatch(
    new Nodes('n:1,n:2', false),
    (address) => {
      probed.push(address);
      return Promise.resolve(undefined);
    },
    () => assert.fail('no probe fails'),
  );
  const removals = Array.from({ length: 1_000 }, () => watch.add('n:1', () => assert.fail('the node does not lag')));

  for (let second = 0; second < 60; second++) {
    if (second === 7) for (const remove of removals) remove();
    context.mock.timers.tick(1_000);
    await setImmediate();
  }

  assert.deepEqual(probed, ['n:1', 'n:1']);
});

test('failover tries a lagging node last', () => {
  const nodes = new Nodes('n:1,n:2,n:3', false);
  const [first, lagging, third] = nodes.all() as [string, string, string];
  nodes.learnLag(lagging, Metadata.fromHttp2Headers({ 'varve-lagging': 'true' }));

  nodes.failed(first);
  assert.equal(nodes.any(), third);
  nodes.failed(third);
  assert.equal(nodes.any(), lagging);
});
