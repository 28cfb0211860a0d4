import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConflictError, type Decision, OwnType } from '../src/index.js';
import { MockNode } from './mock-node.js';

const EVENT = { source: 's', type: 'T' };
const FILTER = { anyOf: [{ tags: ['x'] }] };
const CONFLICT = { conflict: { failed: [{ index: 0 }] } };

async function readBoth(decision: Decision) {
  await decision.read({ source: 's' });
  await decision.read({ filter: FILTER });
  return EVENT;
}

test('a decision appends under what it has read, and reads again after a conflict', async (context) => {
  const [node, client] = await MockNode.start(context);
  node.head = 10n;
  node.onRead = ({ source }) => (source ? [{ position: 5n, version: node.head - 7n }] : []);
  node.onAppend = () => (++node.head === 11n ? CONFLICT : { appended: { firstPosition: 12n } });

  assert.equal((await client.decide(readBoth))?.firstPosition, 12n);

  const sent = node.appends.map(({ conditions: [version, scope] }) => [
    version?.expectedVersion?.exactly,
    scope?.concurrencyScope?.after,
  ]);
  assert.deepEqual(sent, [
    [3n, 10n],
    [4n, 11n],
  ]);
});

test('the last conflict is thrown', async (context) => {
  const [node, client] = await MockNode.start(context);
  node.onAppend = () => CONFLICT;

  await assert.rejects(client.decide(readBoth, { attempts: 3 }), ConflictError);

  assert.equal(node.appends.length, 3);
});

for (const type of [OwnType.ERASED, OwnType.MISSING]) {
  test(`a decision stops at ${type} unless it is told otherwise`, async (context) => {
    const [node, client] = await MockNode.start(context);
    node.head = 5n;
    node.onRead = ({ tellMissing }) => (tellMissing ? [{ position: 5n, version: 2n, type }] : []);

    await assert.rejects(client.decide(readBoth), { code: 'EVENTS_GONE', message: /reads s, but .* position 5/ });
    assert.equal(node.head, 5n);

    assert.equal((await client.decide(readBoth, { includeGone: true }))?.firstPosition, 6n);
  });
}

test('a refusal that rests on reads of different moments is decided again', async (context) => {
  const [node, client] = await MockNode.start(context);
  node.onAppend = () => (node.appends.length === 1 ? CONFLICT : { appended: {} });

  const refusing = client.decide(async (decision) => {
    await readBoth(decision);
    throw new Error(`refused in attempt ${decision.attempt}`);
  });

  await assert.rejects(refusing, { message: 'refused in attempt 2' });
  assert.deepEqual(
    node.appends.flatMap(({ events }) => events),
    [],
  );
});

test('a decider that does not await its read appends nothing', async (context) => {
  const [node, client] = await MockNode.start(context);
  let reading: Promise<unknown> | undefined;

  const hasty = client.decide((decision) => {
    reading = decision.read({ source: 's' });
    return EVENT;
  });

  await assert.rejects(hasty, { field: 'decider' });
  await reading;
  assert.deepEqual(node.appends, []);
});
