import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test, type TestContext } from 'node:test';
import { ErrorCode } from '../src/generated/varve/v1/append.js';
import { ShareAccess } from '../src/generated/varve/v1/event.js';
import { type ConsumeRequest, ConsumeResponse, type Join } from '../src/generated/varve/v1/group_service.js';
import { MoveState } from '../src/generated/varve/v1/move_service.js';
import { type ClientOptions, type ClusterOptions, VarveClient } from '../src/index.js';
import { NO_TRACING } from '../src/tracing/tracing.js';
import { gated } from './mock-group.js';
import { all, type ConsumeCall, MockNode, statusOf, until } from './mock-node.js';
import { mockTimers } from './mock-timers.js';

const EVENT = { source: 's', type: 'T' };
const MOVED = {
  code: ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
  preciseCode: ErrorCode.ERROR_CODE_LOG_MOVED,
  movedTo: 'b',
};
const ABSENT = { code: ErrorCode.ERROR_CODE_LOG_NOT_FOUND };
const DOWN = { code: ErrorCode.ERROR_CODE_UNAVAILABLE };
const UNKNOWN = { code: ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN };
const SEALED = { code: ErrorCode.ERROR_CODE_OVERLOADED };
const OPEN = undefined;
const ARRIVING = { tenant: { state: MoveState.MOVE_STATE_ARRIVING } };

/** Sets how a node answers the calls that name a log. */
function set(node: MockNode, state: ReturnType<MockNode['onCall']>): void {
  node.onCall = (method) => (method.startsWith('List') && (state === MOVED || state === ABSENT) ? undefined : state);
}

/** The client's log is open in cluster a. */
async function twoClusters(context: TestContext, options: Partial<ClientOptions> = {}) {
  const [b] = await MockNode.start(context);
  const [a, client] = await MockNode.start(context, {
    log: 'tenant',
    otherClusters: [{ targets: b.address }],
    ...options,
  });
  set(b, ABSENT);
  const move = () => {
    set(a, MOVED);
    set(b, OPEN);
    return MOVED;
  };
  return { a, b, client, move };
}

/** Admits each consumer, and delivers one event to it. */
function deliverOnJoin(node: MockNode, number: bigint) {
  const joined: { call: ConsumeCall; join: Join | undefined }[] = [];
  node.onConsume = (call) => {
    call.on('end', () => call.end());
    call.once('data', ({ join }: ConsumeRequest) => {
      joined.push({ call, join });
      call.write(ConsumeResponse.create({ group: { name: join?.group, timeToAnswer: { seconds: 600n } } }));
      call.write(
        ConsumeResponse.create({ deliveries: [{ number, log: 'tenant', events: [{ source: 's', version: 1n }] }] }),
      );
    });
  };
  return joined;
}

test('one cluster needs no lookup, and LOG_MOVED is final', async (context) => {
  const [node, client] = await MockNode.start(context, { log: 'tenant' });
  set(node, MOVED);
  await assert.rejects(all(client.read()), { name: 'LogMovedError', code: 'LOG_MOVED', movedTo: 'b' });
  assert.deepEqual(node.calls, ['Read']);
});

test('appends follow with their ids, trace contexts, deadlines and order', async (context) => {
  const tracing = { ...NO_TRACING, traceparent: () => `00-${randomBytes(16).toString('hex')}-b7ad6b7169203331-01` };
  const { a, b, client, move } = await twoClusters(context, { tracing });
  const sources = ['1', '2', '3'];
  let answers = 0;
  a.onAppend = () => ({ error: [UNKNOWN, SEALED, SEALED][answers++] ?? move() });

  const early = sources.map((source) => client.append({ source, type: 'T' }));
  await until(() => answers > 3);
  await Promise.all([...early, client.append(EVENT)]);

  assert.deepEqual(b.appends.slice(0, 3), a.appends.slice(0, 3));
  assert.match(String(b.appends[0]?.events[0]?.metadata), /traceparent/);
  assert.deepEqual(
    b.appends.map(({ events }) => events[0]?.source),
    [...sources, 's'],
  );
  assert.ok(Number(b.frames[0]?.timeoutMillis) < Number(a.frames[0]?.timeoutMillis));
});

test('a move to an unconfigured cluster is LOG_MOVED, unless an append may have landed', async (context) => {
  const { a, client } = await twoClusters(context);
  a.onAppend = () => {
    set(a, MOVED);
    return { error: UNKNOWN };
  };
  await assert.rejects(client.append(EVENT), { code: 'OUTCOME_UNKNOWN' });
  await assert.rejects(client.append(EVENT), { code: 'LOG_MOVED', movedTo: 'b' });
  await assert.rejects(client.subscribe().next(), { code: 'LOG_MOVED' });
  await assert.rejects(client.logs.create('tenant'), { code: 'LOG_MOVED' });
});

for (const [name, target] of [
  ['a new cluster', ABSENT],
  ['its former cluster', MOVED],
] as const) {
  test(`calls wait while the log arrives in ${name}`, async (context) => {
    const { a, b, client, move } = await twoClusters(context);
    await client.head();
    set(a, MOVED);
    set(b, target);
    b.moves = ARRIVING;
    const waiting = Promise.all([
      client.append(EVENT),
      client.head(),
      all(client.read()),
      client.subscribe().next(),
      client.groups.create('g'),
    ]);
    const stop = new AbortController();
    const consuming = client.groups.handle('g', { sources: 'all', otherwise: () => undefined, signal: stop.signal });
    const aborted = assert.rejects(client.head({ signal: stop.signal }), { code: 'ABORTED' });

    await until(() => b.calls.filter((method) => method === 'ListMoves').length >= 3);
    await assert.rejects(client.head({ timeoutMs: 50 }), { code: 'UNAVAILABLE' });
    stop.abort();
    await Promise.all([consuming, aborted]);
    move();

    await waiting;
    assert.deepEqual([b.appends.length, b.reads.length, b.groups.length], [1, 1, 1]);
  });
}

test('a move during a lookup is neither a duplicate nor a loss', async (context) => {
  const { a, b, client } = await twoClusters(context);
  b.head = 7n;
  set(b, OPEN);
  a.onCall = () => (a.calls.length === 1 ? OPEN : MOVED);
  assert.equal(await client.head(), 7n);

  b.onCall = () => (b.calls.includes('ListMoves') ? OPEN : ABSENT);
  assert.equal(await client.log('other').head(), 7n);
});

for (const method of ['read', 'subscribe'] as const) {
  test(`${method} continues after its last event`, async (context) => {
    const { a, b, client, move } = await twoClusters(context);
    a.head = b.head = 2n;
    a.onRead = () => [{ position: 1n }];
    a.afterEvents = move;
    b.onRead = ({ fromPosition }) => [{ position: fromPosition }];
    b.onSubscribe = ({ afterPosition = 0n }) => [{ position: afterPosition + 1n }];

    const events = client[method]();

    assert.equal((await events.next()).value?.position, 1n);
    assert.equal((await events.next()).value?.position, 2n);
  });
}

test('a consumer follows without its deliveries, and cancels their handlers', async (context) => {
  const { a, b, client, move } = await twoClusters(context);
  const [atA, atB] = [deliverOnJoin(a, 1n), deliverOnJoin(b, 2n)];
  const { handler, contexts, finish } = gated();
  const stop = new AbortController();
  const consuming = client.groups.handle('g', { sources: 'all', otherwise: handler, signal: stop.signal });
  await until(() => contexts[0]);

  atA[0]?.call.emit('error', statusOf(move()));

  await until(() => atB[0]);
  assert.deepEqual(atB[0]?.join?.claims, []);
  assert.ok(contexts[0]?.signal.aborted);
  finish[0]?.();
  await until(() => contexts[1]?.delivery === 2n);
  finish[1]?.();
  stop.abort();
  await consuming;
});

test('a prefix consumer stays in its cluster, and its reactions follow the log', async (context) => {
  const { a, b, client } = await twoClusters(context);
  const group = { name: 'g', logPrefix: 't-' };
  b.onCall = (method) => (['DescribeGroup', 'Consume'].includes(method) ? OPEN : MOVED);
  deliverOnJoin(b, 1n);
  const stop = new AbortController();

  await client.clusters[1]?.groups.handle(group, {
    sources: 'all',
    otherwise: (_event, { append }) => append(EVENT).finally(() => stop.abort()),
    signal: stop.signal,
  });

  assert.equal(a.appends[0]?.reaction?.log, 'tenant');
  await assert.rejects(client.groups.handle(group, { sources: 'all', otherwise: () => undefined }), {
    field: 'group.logPrefix',
  });
});

test('a name that is open in two clusters is refused, except default', async (context) => {
  const { a, b, client } = await twoClusters(context);
  set(b, OPEN);
  // The grace period for a slow cluster must not end.
  mockTimers(context, 'Timeout');
  await assert.rejects(client.append(EVENT), { code: 'FAILED_PRECONDITION', message: /open in two clusters/ });
  await assert.rejects(client.logs.drop('tenant'), { code: 'FAILED_PRECONDITION' });
  await client.log('default').append(EVENT);
  assert.deepEqual([a.appends.length, b.appends.length], [1, 0]);
});

for (const [name, outage] of [
  ['failing', DOWN],
  ['silent', 'silence'],
] as const) {
  test(`a ${name} cluster stops no other's logs, and makes no log missing`, async (context) => {
    const { a, b, client } = await twoClusters(context);
    set(a, outage);
    set(b, OPEN);
    await client.append(EVENT);

    set(b, ABSENT);
    const soon = { timeoutMs: 200 };
    await assert.rejects(client.head(soon), { code: 'UNAVAILABLE' });
    await assert.rejects(client.clusters[1]?.logs.create('new', soon) as Promise<unknown>, { code: 'UNAVAILABLE' });
    await assert.rejects(all(client.logs.list(soon)), { code: 'UNAVAILABLE' });

    set(a, ABSENT);
    await assert.rejects(client.head(), { code: 'LOG_NOT_FOUND' });
  });
}

test('a cluster that refuses the client makes no log missing', async (context) => {
  const { a, client } = await twoClusters(context);
  set(a, { code: ErrorCode.ERROR_CODE_PERMISSION_DENIED });
  await assert.rejects(client.head(), { code: 'PERMISSION_DENIED' });
});

test('a log is found after its former cluster went down, but only by its identity', async (context) => {
  const { a, b, client } = await twoClusters(context);
  a.identity = Buffer.alloc(16, 1);
  b.identity = Buffer.alloc(16, 2);
  await client.head();
  set(a, DOWN);
  set(b, OPEN);

  const creating = client.groups.create('g');
  await until(() => b.calls.length >= 4);
  assert.equal(b.groups.length, 0);
  b.identity = a.identity;

  await creating;
});

test('logs are listed once, in order, from the cluster that serves them', async (context) => {
  const { a, b, client } = await twoClusters(context);
  a.logs = [{ name: 'b', movedTo: 'b' }, { name: 'c' }, { name: 'd', movedTo: 'x' }, { name: 'default' }];
  b.logs = ['a', 'b', 'c', 'default', 'e', 'f'].map((name) => ({ name, head: 1n, movedTo: name === 'c' ? 'a' : '' }));

  const listed = (await all(client.logs.list())).map(({ name, head, movedTo = '' }) => `${name}${head}${movedTo}`);

  assert.deepEqual(listed, ['a1', 'b1', 'c0', 'd0x', 'default0', 'e1', 'f1']);
});

test('each cluster gets only its own token and TLS options', async (context) => {
  const [[b], [c]] = await Promise.all([MockNode.start(context), MockNode.start(context)]);
  const otherClusters = [{ targets: b.address, token: 'two' }, { targets: c.address }];
  const [, client] = await MockNode.start(context, { token: 'one', tls: {}, otherClusters });

  for (const { logs } of client.clusters.slice(1)) await all(logs.list());

  assert.deepEqual([...b.tokens, ...c.tokens], ['Bearer two', '']);
  client.close();
  for (const { logs } of client.clusters) await assert.rejects(all(logs.list()), { code: 'CLIENT_CLOSED' });
});

test('a wrong option of a further cluster is named', () => {
  const targets = '127.0.0.1:1';
  for (const [field, given] of Object.entries({
    otherClusters: { targets },
    'otherClusters[0]': [targets],
    'otherClusters[0].targets': [{}],
    'otherClusters[0].tls.ca': [{ targets, tls: { ca: 'ca.crt' } }],
    'otherClusters[0].timeoutMs': [{ targets, timeoutMs: 5 }],
  })) {
    assert.throws(() => new VarveClient({ targets, otherClusters: given as ClusterOptions[] }), {
      code: 'INVALID_ARGUMENT',
      field,
    });
  }
});

test("a share check in another cluster counts the first cluster's revocations", async (context) => {
  const { a, b, client, move } = await twoClusters(context);
  a.sharedAccess = b.sharedAccess = ShareAccess.SHARE_ACCESS_READ;
  const access = async () => (await client.checkShare({ user: 'ada' }, 'p/')).access;
  assert.equal(await access(), 'read');
  assert.ok(!a.calls.includes('CheckRevocation'));

  move();
  await client.head();
  set(a, OPEN);
  for (const revoked of [false, true]) {
    a.revoked = revoked;
    assert.equal(await access(), revoked ? 'none' : 'read');
  }
  for (const code of ['PERMISSION_DENIED', 'UNIMPLEMENTED'] as const) {
    set(a, { code: ErrorCode[`ERROR_CODE_${code}`] });
    await assert.rejects(access(), { code });
  }
});
