import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ACKNOWLEDGE, consume, gated, HAND_BACK, MORE_TIME, REFUSE, simulateTime } from './mock-group.js';
import { until } from './mock-node.js';

const ONE_SECOND = { timeToAnswerMs: 1000 };

test('each event gets the whole timeout, however long it has waited', async (context) => {
  const advance = simulateTime(context);
  const { started, finish, handler } = gated();
  const group = await consume(context, handler, ONE_SECOND);
  const verdicts = (number: bigint) =>
    group.answers.filter(({ delivery }) => delivery === number).map(({ verdict }) => verdict);
  group.deliver([1, 2], [1n, 2n]);

  for (let event = 0; event < 4; event++) {
    await until(() => started.length > event);
    advance(900);
    await until(() => verdicts(2n).length > event);
    finish[event]?.();
  }
  await group.answered(8);

  assert.deepEqual(verdicts(1n), [MORE_TIME, MORE_TIME, ACKNOWLEDGE]);
  assert.deepEqual(verdicts(2n), [MORE_TIME, MORE_TIME, MORE_TIME, MORE_TIME, ACKNOWLEDGE]);
});

test('behind a slow handler, queued deliveries and the rest of its batch are handed back', async (context) => {
  const advance = simulateTime(context);
  const { started, finish, handler } = gated();
  const group = await consume(context, handler, { timeToAnswerMs: 30_000 });
  group.deliver([1, 2], [1n, 2n]);
  await until(() => started.length === 1);

  advance(2200);
  await group.answered(1);
  finish[0]?.();

  assert.deepEqual(await group.answered(2), [
    [2, HAND_BACK],
    [1, HAND_BACK],
  ]);
  assert.equal(group.answers[1]?.handled, 1);
});

test('a lowered timeout does not cut a running handler short', async (context) => {
  const advance = simulateTime(context);
  const { started, finish, handler } = gated();
  const group = await consume(context, handler, { timeToAnswerMs: 30_000, concurrency: 2 });
  group.deliver([1]);
  await until(() => started.length === 1);
  advance(2000);

  await group.disconnect();
  group.admit([1n], 1000);
  group.deliver([2]);
  await until(() => started.length === 2);
  advance(200);
  for (const one of finish) one();

  assert.deepEqual(await group.answered(2), [
    [1, ACKNOWLEDGE],
    [2, ACKNOWLEDGE],
  ]);
});

test('a batch of synchronous handlers is renewed between its events', async (context) => {
  const advance = simulateTime(context);
  const group = await consume(context, () => advance(600), ONE_SECOND);

  group.deliver([1], [1n, 2n, 3n]);

  assert.deepEqual(
    await group.answered(3),
    [MORE_TIME, MORE_TIME, ACKNOWLEDGE].map((verdict) => [1, verdict]),
  );
});

test('a delivery that expired while the process was blocked is not started', async (context) => {
  const advance = simulateTime(context);
  const handler = context.mock.fn(() => advance(1000));
  const group = await consume(context, handler, { ...ONE_SECOND, concurrency: 2 });

  group.deliver([1, 2]);
  await until(() => group.answers.some(({ delivery, verdict }) => delivery === 2n && verdict === HAND_BACK));

  assert.equal(handler.mock.callCount(), 1);
});

test('a hung handler is refused, frees its slot, holds its source, and does not prevent a stop', async (context) => {
  const advance = simulateTime(context);
  const { started, contexts, handler } = gated();
  const group = await consume(context, (event, context) => event.version === 2n && handler(event, context), ONE_SECOND);
  group.deliver([1], [1n, 2n]);
  await until(() => started.length === 1);

  advance(1000);
  group.deliver([2], [2n], 's1');
  group.deliver([3]);
  await group.answered(2);
  advance(500);
  await group.answered(3);
  advance(500);
  group.stop.abort();
  await group.done;

  assert.deepEqual(group.answers, [
    { delivery: 1n, verdict: REFUSE, handled: 1, error: 'the handler did not finish within 1000 ms' },
    { delivery: 3n, verdict: ACKNOWLEDGE, handled: 0, error: '' },
    { delivery: 2n, verdict: MORE_TIME, handled: 0, error: '' },
    { delivery: 2n, verdict: REFUSE, handled: 0, error: 'an earlier handler of this source is still running' },
  ]);
  assert.deepEqual(
    contexts.map(({ signal }) => signal.aborted),
    [true],
  );
  assert.match(String(group.node.warnings[0]), /version 2 of s1 .* did not finish within 1000 ms/);
});

test('more than concurrency + 64 hung handlers end the consumer', async (context) => {
  const advance = simulateTime(context);
  const { started, handler } = gated();
  const group = await consume(context, handler, { ...ONE_SECOND, concurrency: 64 });

  for (const length of [64, 64, 1]) {
    const before = started.length;
    group.deliver(Array.from({ length }, (_, index) => before + index + 1));
    await until(() => started.length === before + length);
    advance(1000);
  }

  await assert.rejects(group.done, { code: 'HANDLER_FAILED', message: /^129 handlers/ });
  assert.equal(group.answers.filter(({ verdict }) => verdict === REFUSE).length, 129);
});

test('moreTime() restarts the timeout, but a stop waits for one timeout at most', async (context) => {
  const advance = simulateTime(context);
  const { started, contexts, handler } = gated();
  const group = await consume(context, handler, ONE_SECOND);
  group.deliver([1]);
  await until(() => started.length === 1);

  group.stop.abort();
  advance(900);
  contexts[0]?.moreTime();
  advance(100);
  await group.done;

  assert.deepEqual(await group.answered(2), [
    [1, MORE_TIME],
    [1, HAND_BACK],
  ]);
});
