// A consumer whose leader and clock a test controls.
import { randomBytes } from 'node:crypto';
import type { TestContext } from 'node:test';
import { status } from '@grpc/grpc-js';
import { clock } from '../src/clock.js';
import {
  type Answer,
  type ConsumeRequest,
  ConsumeResponse,
  type DeepPartial,
  Verdict,
} from '../src/generated/varve/v1/group_service.js';
import type { ConsumeOptions, Handler, HandlerContext } from '../src/index.js';
import { toDuration } from '../src/wire.js';
import { type ConsumeCall, MockNode, until } from './mock-node.js';
import { mockTimers } from './mock-timers.js';

export const {
  VERDICT_ACKNOWLEDGE: ACKNOWLEDGE,
  VERDICT_REFUSE: REFUSE,
  VERDICT_HAND_BACK: HAND_BACK,
  VERDICT_MORE_TIME: MORE_TIME,
} = Verdict;

/** Starts a consumer, and lets it join. */
export async function consume(
  context: TestContext,
  handler: Handler,
  options: ConsumeOptions & { timeToAnswerMs?: number; groupId?: Buffer } = {},
) {
  const { timeToAnswerMs = 600_000, groupId = randomBytes(16) } = options;
  const [node, client] = await MockNode.start(context);
  const calls: ConsumeCall[] = [];
  const requests: ConsumeRequest[] = [];
  const answers: Answer[] = [];
  const stop = new AbortController();
  const say = (response: DeepPartial<ConsumeResponse>) => calls.at(-1)?.write(ConsumeResponse.create(response));
  const admit = (kept: bigint[] = [], timeoutMs = timeToAnswerMs) =>
    say({ group: { name: { name: 'g' }, timeToAnswer: toDuration(timeoutMs) }, kept });
  node.onConsume = (call) => {
    calls.push(call);
    call.on('data', (request: ConsumeRequest) => {
      requests.push(request);
      answers.push(...request.answers);
    });
    call.on('end', () => call.end());
  };
  const done = client.groups.handle('g', { sources: 'all', otherwise: handler, signal: stop.signal, ...options });
  // The end of the test closes the client, which ends the consumer.
  const ended = done.catch(() => undefined);
  context.after(() => ended);
  await until(() => requests.length > 0);
  admit();

  /** By default the source of delivery N is "sN". */
  function deliver(numbers: number[], versions = [1n], source?: string) {
    say({
      deliveries: numbers.map((number) => ({
        number: BigInt(number),
        groupId,
        log: 'default',
        attempt: 1,
        events: versions.map((version) => ({ source: source ?? `s${number}`, version })),
      })),
    });
  }

  async function answered(count: number) {
    await until(() => answers.length >= count);
    return answers.map(({ delivery, verdict }) => [Number(delivery), verdict]);
  }

  /** Breaks the stream, and returns the request to rejoin, which `admit` answers. */
  async function disconnect() {
    const before = requests.length;
    const rejoin = () => requests.slice(before).find(({ join }) => join);
    calls.at(-1)?.emit('error', { code: status.UNAVAILABLE });
    await until(rejoin);
    return rejoin() as ConsumeRequest;
  }

  return { node, groupId, calls, requests, answers, stop, done, say, admit, deliver, answered, disconnect };
}

/** A handler whose calls end when the test says so. */
export function gated() {
  const started: string[] = [];
  const contexts: HandlerContext[] = [];
  const finish: (() => void)[] = [];
  const handler: Handler = ({ source }, context) => {
    started.push(source);
    contexts.push(context);
    return new Promise<void>((resolve) => finish.push(resolve));
  };
  return { started, contexts, finish, handler };
}

/** Freezes the clock and the interval timers. Returns the function that advances them. */
export function simulateTime(context: TestContext): (millis: number) => void {
  let now = 0;
  context.mock.method(clock, 'now', () => now);
  mockTimers(context, 'Interval');
  return (millis) => {
    now += millis;
    context.mock.timers.tick(millis);
  };
}
