import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test, type TestContext } from 'node:test';
import { status } from '@grpc/grpc-js';
import { ErrorCode } from '../src/generated/varve/v1/append.js';
import {
  type Answer,
  type ConsumeRequest,
  ConsumeResponse,
  type DeepPartial,
  Verdict,
} from '../src/generated/varve/v1/group_service.js';
import { Prefetch } from '../src/groups/prefetch.js';
import type { ConsumeOptions, Handler } from '../src/index.js';
import { toDuration } from '../src/wire.js';
import { type ConsumeCall, MockNode, until } from './mock-node.js';

const {
  VERDICT_ACKNOWLEDGE: ACKNOWLEDGE,
  VERDICT_REFUSE: REFUSE,
  VERDICT_HAND_BACK: HAND_BACK,
  VERDICT_MORE_TIME: MORE_TIME,
} = Verdict;
const GROUP_ID = Buffer.alloc(16, 7);
const EVENT = { source: 'out', type: 'T' };

/** Starts a consumer, and waits until it has joined. The source of delivery N is "sN". */
async function consume(
  context: TestContext,
  handler: Handler,
  options: ConsumeOptions & { timeToAnswerMs?: number } = {},
) {
  const [node, client] = await MockNode.start(context);
  const calls: ConsumeCall[] = [];
  const requests: ConsumeRequest[] = [];
  const answers: Answer[] = [];
  const stop = new AbortController();
  const say = (response: DeepPartial<ConsumeResponse>) => calls.at(-1)?.write(ConsumeResponse.create(response));
  node.onConsume = (call) => {
    calls.push(call);
    call.on('data', (request: ConsumeRequest) => {
      requests.push(request);
      answers.push(...request.answers);
    });
    call.on('end', () => call.end());
    say({ group: { timeToAnswer: toDuration(options.timeToAnswerMs ?? 600_000) } });
  };
  const done = client.groups.consume('g', handler, { signal: stop.signal, ...options });
  // The end of the test closes the client, which ends the consumer.
  const ended = done.catch(() => undefined);
  context.after(() => ended);
  await until(() => requests.length > 0);
  const deliver = (numbers: number[], versions = [1n]) =>
    say({
      deliveries: numbers.map((number) => ({
        number: BigInt(number),
        groupId: GROUP_ID,
        log: 'default',
        attempt: 1,
        events: versions.map((version) => ({ source: `s${number}`, version })),
      })),
    });
  async function answered(count: number) {
    await until(() => answers.length >= count);
    return answers.map(({ delivery, verdict }) => [Number(delivery), verdict]);
  }
  return { node, calls, requests, answers, stop, done, say, deliver, answered };
}

/** A handler whose calls end when the test says so. */
function gated() {
  const started: string[] = [];
  const finish: (() => void)[] = [];
  const handler: Handler = ({ source }) => {
    started.push(source);
    return new Promise<void>((resolve) => finish.push(resolve));
  };
  return { started, finish, handler };
}

test('credit begins at the concurrency, and answers of one turn share a message', async (context) => {
  const group = await consume(context, () => undefined, { concurrency: 3 });
  assert.equal(group.requests[0]?.credit, 3);

  group.deliver([1, 2, 3]);
  await group.answered(3);

  assert.equal(group.requests[1]?.answers.length, 3);
  assert.ok(group.requests[1].credit >= 3);
});

test('the prefetch is what the handlers get through in 20 ms, at most 256', () => {
  const after = (millis: number) => {
    const prefetch = new Prefetch(4);
    prefetch.handled(millis);
    return prefetch.size;
  };
  assert.deepEqual([new Prefetch(4).size, after(1000), after(10), after(0)], [0, 0, 8, 256]);
});

test('a handler that throws refuses its event, and those before it in the batch stay handled', async (context) => {
  const group = await consume(context, ({ version }) => {
    if (version === 3n) throw new Error('no such customer');
  });

  group.deliver([1], [1n, 2n, 3n, 4n]);
  await group.answered(1);

  assert.deepEqual(group.answers, [{ delivery: 1n, verdict: REFUSE, handled: 2, error: 'no such customer' }]);
});

test('only acknowledgements are told as confirmed', async (context) => {
  const confirmed: bigint[] = [];
  const handler: Handler = ({ source }) => assert.notEqual(source, 's1');
  const group = await consume(context, handler, { onConfirmed: (number) => confirmed.push(number) });
  group.deliver([1, 2, 3]);
  await group.answered(3);

  group.say({ confirmed: [1n, 3n], late: [2n] });
  await until(() => confirmed.length > 0);

  assert.deepEqual(confirmed, [3n]);
});

test('stopping lets handlers finish, hands the rest back, and closes the sending side', async (context) => {
  const { started, finish, handler } = gated();
  const group = await consume(context, handler);
  group.deliver([1, 2]);
  await until(() => started.length === 1);

  group.stop.abort();
  await group.answered(1);
  finish[0]?.();
  await group.done;

  assert.deepEqual(await group.answered(2), [
    [2, HAND_BACK],
    [1, ACKNOWLEDGE],
  ]);
  assert.ok(group.calls[0]?.readableEnded);
  assert.deepEqual(started, ['s1']);
});

test('a delivery that runs out of time is not started, and a handler that does is told', async (context) => {
  const started: string[] = [];
  const handler: Handler = ({ source }, { signal }) => {
    started.push(source);
    return once(signal, 'abort');
  };
  const group = await consume(context, handler, { timeToAnswerMs: 1000 });

  group.deliver([1, 2]);

  assert.deepEqual(await group.answered(2), [
    [2, HAND_BACK],
    [1, ACKNOWLEDGE],
  ]);
  assert.deepEqual(started, ['s1']);
  assert.match(group.node.warnings[0]?.message ?? '', /has not finished s1 within 1000 ms/);
});

test('moreTime() asks the node, which may have taken the delivery back', async (context) => {
  const group = await consume(context, (_event, { moreTime, signal }) => {
    moreTime();
    return once(signal, 'abort');
  });
  group.deliver([1]);
  assert.deepEqual(await group.answered(1), [[1, MORE_TIME]]);

  group.say({ late: [1n] });

  await group.answered(2);
});

test('after a lost stream its deliveries are neither started nor answered, and its handlers still count', async (context) => {
  const { started, finish, handler } = gated();
  const group = await consume(context, handler);
  group.deliver([1, 2]);
  await until(() => started.length === 1);

  group.calls[0]?.emit('error', { code: status.UNAVAILABLE });
  await until(() => group.requests.length === 2);
  assert.equal(group.requests[1]?.credit, 0);
  finish[0]?.();
  await until(() => group.requests.length === 3);
  group.deliver([3]);
  await until(() => started.length === 2);
  finish[1]?.();

  assert.deepEqual(await group.answered(1), [[3, ACKNOWLEDGE]]);
  assert.deepEqual(started, ['s1', 's3']);
});

test('a consumer joins again when its node is silent', async (context) => {
  context.mock.timers.enable({ apis: ['setInterval'] });
  const group = await consume(context, () => undefined);
  group.deliver([1]);
  await group.answered(1);

  context.mock.timers.tick(10_000);

  await until(() => group.calls.length === 2);
});

test('a consumer ends when it is idle, if it is to, and when it is refused for good', async (context) => {
  const idle = await consume(context, () => undefined, { untilIdle: true });
  idle.say({ idle: true });
  await idle.done;

  const refused = await consume(context, () => undefined);
  refused.calls[0]?.emit('error', { code: status.PERMISSION_DENIED });
  await assert.rejects(refused.done, { code: 'PERMISSION_DENIED' });
});

test('a reaction names its event, and a second one in the same log throws', async (context) => {
  const group = await consume(context, async (_event, { append, decide }) => {
    await append(EVENT);
    await append(EVENT, { log: 'other' });
    await decide(() => EVENT);
  });

  group.deliver([1], [5n]);
  await group.answered(1);

  assert.match(
    group.answers[0]?.error ?? '',
    /version 5 of s1 takes no further reaction: it has a reaction in the log default/,
  );
  assert.deepEqual(
    group.node.frames.map(({ log }) => log),
    ['default', 'other'],
  );
  assert.deepEqual(group.node.appends[0]?.reaction, { groupId: GROUP_ID, log: 'default', source: 's1', version: 5n });
});

test('a reaction that the handler has not awaited still decides the answer', async (context) => {
  const group = await consume(context, (_event, { append }) => void append(EVENT).catch(() => undefined));
  group.node.onAppend = () => ({ error: { code: ErrorCode.ERROR_CODE_PERMISSION_DENIED } });

  group.deliver([1]);

  assert.deepEqual(await group.answered(1), [[1, REFUSE]]);
});

test('a repeated decision that objects to its own events is done, not refused', async (context) => {
  const group = await consume(context, (_event, { decide }) =>
    decide(async (decision) => {
      await decision.read({ source: 'out' });
      throw new Error('exists already');
    }),
  );
  group.node.onAppend = () => ({ appended: { doneBefore: true } });

  group.deliver([1]);

  assert.deepEqual(await group.answered(1), [[1, ACKNOWLEDGE]]);
});
