import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { ACKNOWLEDGE, consume, gated, HAND_BACK, simulateTime } from './mock-group.js';
import { until } from './mock-node.js';

test('answered, running and queued deliveries are claimed, and answered if they are kept', async (context) => {
  const advance = simulateTime(context);
  const { started, contexts, finish, handler } = gated();
  const group = await consume(context, handler);
  group.deliver([1, 2, 3], [7n]);
  await until(() => started.length === 1);
  finish[0]?.();
  await until(() => started.length === 2 && group.answers.length === 1);

  const { join } = await group.disconnect();
  advance(4900);
  group.admit([1n, 2n, 3n]);
  await group.answered(3);
  finish[1]?.();

  assert.equal(join?.resumable, true);
  assert.deepEqual(
    join.claims,
    [1n, 2n, 3n].map((delivery) => ({ delivery, log: 'default', versions: [7n] })),
  );
  assert.deepEqual(await group.answered(4), [
    [1, ACKNOWLEDGE],
    [1, ACKNOWLEDGE],
    [3, HAND_BACK],
    [2, ACKNOWLEDGE],
  ]);
  assert.ok(contexts.every(({ signal }) => !signal.aborted));
});

test('a gap marker without a source is claimed by its position', async (context) => {
  const group = await consume(context, () => undefined);
  group.say({ deliveries: [{ number: 1n, events: [{ position: 40n }] }] });
  await group.answered(1);

  assert.deepEqual((await group.disconnect()).join?.claims[0]?.versions, [40n]);
});

test('no handler starts while the consumer is disconnected', async (context) => {
  simulateTime(context);
  const { started, finish, handler } = gated();
  const group = await consume(context, handler);
  group.deliver([1, 2], [1n, 2n]);
  await until(() => started.length === 1);

  await group.disconnect();
  finish[0]?.();
  await group.disconnect();
  group.admit([1n]);
  await group.answered(1);

  assert.deepEqual(group.answers, [{ delivery: 1n, verdict: HAND_BACK, handled: 1, error: '' }]);
  assert.deepEqual(started, ['s1']);
});

test('claims that are not kept are neither started nor answered, and their handlers still count', async (context) => {
  simulateTime(context);
  const { started, contexts, finish, handler } = gated();
  const group = await consume(context, handler);
  group.deliver([1, 2]);
  await until(() => started.length === 1);

  assert.equal((await group.disconnect()).credit, 0);
  group.admit();
  await until(() => contexts[0]?.signal.aborted);
  finish[0]?.();
  group.deliver([3]);
  await until(() => started.length === 2);
  finish[1]?.();

  assert.deepEqual(await group.answered(1), [[3, ACKNOWLEDGE]]);
  assert.deepEqual(started, ['s1', 's3']);
});

for (const outage of ['5 s without a stream', '10 s of silence']) {
  test(`after ${outage}, handlers are cancelled and their events handed back`, async (context) => {
    const advance = simulateTime(context);
    let waiting = 0;
    const group = await consume(
      context,
      async ({ source, version }, { signal }) => {
        if (version === 1n) return;
        waiting++;
        await once(signal, 'abort');
        if (source === 's2') signal.throwIfAborted();
      },
      { concurrency: 2 },
    );
    group.deliver([1, 2], [1n, 2n]);
    await until(() => waiting === 2);

    if (outage.endsWith('stream')) await group.disconnect();
    advance(parseInt(outage) * 1000);
    await until(() => group.calls.length === 2);
    group.admit([1n, 2n]);
    await group.answered(2);

    assert.deepEqual(
      group.answers,
      [1n, 2n].map((delivery) => ({ delivery, verdict: HAND_BACK, handled: 1, error: '' })),
    );
    assert.deepEqual(group.node.warnings, []);
  });
}

test("a delivery waits without a slot for another consumer's handler of its source", async (context) => {
  const { started, finish, handler } = gated();
  const first = await consume(context, handler);
  const second = await consume(context, () => undefined, { groupId: first.groupId });
  const otherGroup = await consume(context, () => undefined);
  first.deliver([1]);
  await until(() => started.length === 1);

  otherGroup.deliver([1]);
  await otherGroup.answered(1);
  second.deliver([2], [1n], 's1');
  await until(() => second.requests[1]?.credit);
  second.deliver([3]);
  await second.answered(1);
  finish[0]?.();

  assert.deepEqual(await second.answered(2), [
    [3, ACKNOWLEDGE],
    [2, ACKNOWLEDGE],
  ]);
});

for (const reachable of [true, false]) {
  test(`a consumer stopped while disconnected ${reachable ? 'rejoins to answer' : 'gives up after 5 s'}`, async (context) => {
    const advance = simulateTime(context);
    const group = await consume(context, () => undefined);
    group.deliver([1]);
    await group.answered(1);
    await group.disconnect();

    group.stop.abort();
    if (reachable) group.admit([1n]);
    else advance(5000);
    await group.done;

    assert.equal(group.answers.length, reachable ? 2 : 1);
  });
}
