import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clock } from '../src/clock.js';
import { ErrorCode } from '../src/generated/varve/v1/append.js';
import { type Condition, OutcomeUnknownError, Timer, VarveClient } from '../src/index.js';
import { MockNode, until } from './mock-node.js';

const EVENT = { source: 's', type: 'T' };

test('appends of one turn share frames of at most 256, in order', async (context) => {
  const [node, client] = await MockNode.start(context);
  await client.append(EVENT);

  const answers = await Promise.all(Array.from({ length: 600 }, (_, n) => client.append({ ...EVENT, json: n })));

  assert.deepEqual(
    node.frames.map((frame) => 1 + frame.further.length),
    [1, 256, 256, 88],
  );
  answers.forEach(({ firstPosition }, n) => {
    assert.equal(firstPosition, BigInt(n + 2));
    assert.equal(String(node.appends[n + 1]?.events[0]?.data), String(n));
  });
});

test('the window and the queue are bounded, and closing tells what was sent from what was not', async (context) => {
  const [node, client] = await MockNode.start(context, { appendWindow: 2, appendQueue: 1 });
  node.onAppend = () => undefined;
  const codes = [1, 2, 3].map(() => client.append(EVENT).catch((error: unknown) => (error as { code: string }).code));

  await assert.rejects(client.append(EVENT), {
    code: 'OVERLOADED',
    message: /takes 3 \(appendWindow \+ appendQueue\)/,
  });
  await until(() => node.appends.length === 2);
  client.close();

  assert.deepEqual(await Promise.all(codes), ['OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN', 'CLIENT_CLOSED']);
  await assert.rejects(client.head(), { code: 'CLIENT_CLOSED' });
});

test('an aborted append has an unknown outcome only if it was sent', async (context) => {
  const [node, client] = await MockNode.start(context, { appendWindow: 1 });
  node.onAppend = () => undefined;
  const abort = new AbortController();
  const sent = client.append(EVENT, abort);
  const waiting = client.append(EVENT, abort);
  await until(() => node.appends.length === 1);

  abort.abort();

  await Promise.all([assert.rejects(sent, OutcomeUnknownError), assert.rejects(waiting, { code: 'ABORTED' })]);
});

test('numbers beyond 2^53 stay exact', async (context) => {
  const [node, client] = await MockNode.start(context);
  node.head = 2n ** 63n - 2n;

  const { lastPosition } = await client.append(EVENT, { conditions: [{ source: 's', version: 2n ** 53n + 1n }] });

  assert.equal(lastPosition, 2n ** 63n - 1n);
  assert.equal(node.appends[0]?.conditions[0]?.expectedVersion?.exactly, 2n ** 53n + 1n);
  assert.equal(node.appends[0].appendId?.knownPosition, 2n ** 63n - 2n);
});

test("an append sends the bytes that the caller's buffer had at the call", async (context) => {
  const [node, client] = await MockNode.start(context);
  const data = Buffer.from('one');
  const appended = client.append({ ...EVENT, data });

  data.write('two');
  await appended;

  assert.equal(String(node.appends[0]?.events[0]?.data), 'one');
});

test('a scope that is too wide is looked through', async (context) => {
  const [node, client] = await MockNode.start(context);
  const conditions = [{ filter: { anyOf: [{ tags: ['x'] }] }, after: 0n }];
  node.head = 900n;
  node.onAppend = (append) =>
    append.conditions[0]?.concurrencyScope?.after === 900n
      ? { appended: { firstPosition: 901n } }
      : { error: { code: ErrorCode.ERROR_CODE_SCOPE_TOO_WIDE } };
  assert.equal((await client.append(EVENT, { conditions })).firstPosition, 901n);

  node.onRead = ({ backward }) => [{ position: backward ? 70n : 7n, source: 'other', type: 'T' }];

  await assert.rejects(client.append(EVENT, { conditions }), {
    failed: [
      { index: 0, condition: conditions[0], foundVersion: 0n, newest: { position: 70n, source: 'other', type: 'T' } },
    ],
  });
});

test("looking through a wide scope counts toward the append's timeout", async (context) => {
  const [node, client] = await MockNode.start(context);
  let now = clock.now();
  context.mock.method(clock, 'now', () => now);
  node.head = 900n;
  node.onAppend = () =>
    node.appends.length > 1 ? { appended: {} } : { error: { code: ErrorCode.ERROR_CODE_SCOPE_TOO_WIDE } };
  node.onRead = () => {
    now += 20_000;
    return [];
  };

  await client.append(EVENT, { conditions: [{ filter: { anyOf: [{ tags: ['x'] }] }, after: 0n }] });

  assert.deepEqual(
    node.frames.map(({ timeoutMillis }) => Math.round(timeoutMillis / 1000)),
    [60, 40],
  );
});

test('bad input is refused by its field, before anything is sent', async (context) => {
  const [node, client] = await MockNode.start(context);
  const event = (fields: object) => client.append({ ...EVENT, ...fields });
  const condition = (fields: object) => client.append(EVENT, { conditions: [fields as Condition] });
  const cases: Record<string, () => unknown> = {
    'append.events[0].source': () => event({ source: 'a\ud800' }),
    'append.events[0].tags': () => event({ tags: 'one' }),
    'append.events[0].data': () => event({ data: { a: 1 } }),
    'append.events[0].json': () => event({ json: NaN }),
    'append.events[0].occurred': () => event({ occurred: new Date(NaN) }),
    'append.events': () => event({ data: Buffer.alloc(13 << 20) }),
    'append.conditions[0].version': () => condition({ source: 's', version: 1 }),
    'append.conditions[0].after': () => condition({ filter: {}, after: 2n ** 63n }),
    'append.conditions[0].filter.anyOf[0].types': () => condition({ filter: { anyOf: [{ types: [] }] }, after: 0n }),
    'appendId.id': () => client.append(EVENT, { appendId: { id: '7', knownPosition: 0n } }),
    timeoutMs: () => client.head({ timeoutMs: 0 }),
    limit: () => client.read({ limit: 0 }).next(),
    filter: () => client.subscribe({ source: 's', filter: {} }).next(),
    concurrency: () => client.groups.handle('g', { sources: 'all', otherwise: () => undefined, concurrency: 0 }),
    'targets[1]': () => new VarveClient({ targets: `${node.address},nowhere` }),
    token: () => new VarveClient({ targets: node.address, token: 'a b' }),
    'tls.ca': () => new VarveClient({ targets: node.address, tls: { ca: 'ca.crt' } }),
  };

  for (const [field, call] of Object.entries(cases)) {
    await assert.rejects(Promise.resolve().then(call), { code: 'INVALID_ARGUMENT', field });
  }
  assert.deepEqual(node.appends, []);
});

test("a timer's delay is sent exactly, and must not be negative", async (context) => {
  const [node, client] = await MockNode.start(context);

  await client.append([EVENT, Timer.after(1_500, 't', EVENT)]);

  assert.deepEqual(node.appends[0]?.events[1]?.timer?.delay, { seconds: 1n, nanos: 500_000_000 });
  assert.throws(() => Timer.after(-1, 't', EVENT), { code: 'INVALID_ARGUMENT', field: 'delayMs' });
});

test('after an unknown outcome, the oldest retry does not time out at the node before those behind it', async (context) => {
  const [node, client] = await MockNode.start(context);
  await client.append(EVENT);
  let now = clock.now();
  context.mock.method(clock, 'now', () => now);
  const acknowledge = node.onAppend;
  node.onAppend = (append) => {
    if (node.frames.length > 2) return acknowledge(append);
    // One second is left for the oldest append.
    if (append === node.appends[1]) now += 59_000;
    return { error: { code: ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN } };
  };

  await Promise.all([60_000, 65_000, 600_000].map((timeoutMs) => client.append(EVENT, { timeoutMs })));

  const timeouts = node.frames.flatMap((frame) => [frame, ...frame.further]).map((one) => one.timeoutMillis);
  assert.deepEqual(
    timeouts.slice(4).map((millis) => Math.round(millis / 1000)),
    [10, 10, 541],
  );
});
