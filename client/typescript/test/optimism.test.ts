// Commands that decide on a state which may be stale.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { aggregate, type Command, ConflictError, Rejection, VarveError } from '../src/index.js';
import { Account, events, Withdrawn } from './bank.js';
import { MockNode } from './mock-node.js';

/** A node with one account. `calls` gets what the client sends. */
async function account(t: TestContext) {
  const [node, client] = await MockNode.start(t);
  const events: { type: string; data: Uint8Array }[] = [];
  const calls: string[] = [];
  node.identity = Buffer.alloc(16, 1);
  node.onRead = ({ fromVersion = 1n, consistency }) => {
    calls.push(consistency?.local ? `local ${consistency.atLeast}` : 'linearizable');
    const all = events.map((event, i) => ({
      ...event,
      data: Buffer.from(event.data),
      source: 'a',
      version: BigInt(i + 1),
      position: BigInt(i + 1),
    }));
    return all.slice(Number(fromVersion) - 1);
  };
  node.onAppend = (append) => {
    calls.push('append');
    if (append.conditions[0]?.expectedVersion?.exactly !== node.head) return { conflict: { failed: [{ index: 0 }] } };
    const version = (node.head = BigInt(events.push(...append.events)));
    return { appended: { firstPosition: version, lastPosition: version, versions: [{ source: 'a', version }] } };
  };
  function rival(amount: number) {
    node.head = BigInt(events.push({ type: 'Deposited', data: Buffer.from(JSON.stringify({ amount })) }));
  }
  async function callsOf(command: Command, attempts?: number) {
    calls.length = 0;
    await client.decide(command, { attempts });
    return calls;
  }
  return { node, client, rival, callsOf };
}

const withdraw =
  (amount: number): Command =>
  async ({ load }) =>
    (await load(Account, 'a')).balance < amount ? Promise.reject(new Rejection('poor')) : Withdrawn('a', { amount });

test('a first load needs no read index, and a warm command only appends', async (t) => {
  const { client, rival, callsOf } = await account(t);
  rival(10);
  await client.head();
  assert.deepEqual(await callsOf(withdraw(4)), ['local 1', 'append']);
  assert.deepEqual(await callsOf(withdraw(4)), ['append']);
  await assert.rejects(callsOf(withdraw(4)), /poor/);
  assert.deepEqual(await callsOf(withdraw(2), 1), ['linearizable', 'append']);
});

for (const [outcome, whenStale] of [
  ['rejection', () => Promise.reject(new Rejection('stale'))],
  ['exception', () => Promise.reject(new Error('stale'))],
  ['failed call', () => Promise.reject(new VarveError('LOG_NOT_FOUND', 'the stale state names it'))],
  ['empty result', () => []],
  ['conflict', () => Withdrawn('a', { amount: 0 })],
  ['event that cannot be folded', () => ({ source: 'a', type: 'Closed' })],
] as const)
  test(`a stale state causes no ${outcome}, and uses no attempt`, async (t) => {
    const { client, rival } = await account(t);
    rival(1);
    await client.load(Account, 'a');
    rival(1);
    const attempts: number[] = [];
    await client.decide(async ({ load, attempt }) => {
      attempts.push(attempt);
      return (await load(Account, 'a')).balance === 1 ? whenStale() : Withdrawn('a', { amount: 2 });
    });
    assert.deepEqual([attempts, (await client.load(Account, 'a')).balance], [[1, 1], 0]);
  });

test('a command cannot catch the failure of a stale load', async (t) => {
  const { node, rival, callsOf } = await account(t);
  rival(5);
  const current = node.onRead;
  node.onRead = (request) =>
    request.consistency?.local ? [{ source: 'a', type: 'ErasedSince', version: 1n, position: 1n }] : current(request);
  const seen: number[] = [];
  await callsOf(async ({ load }) => {
    seen.push((await load(Account, 'a').catch(() => ({ balance: -1 }))).balance);
    return Withdrawn('a', { amount: 1 });
  });
  assert.deepEqual(seen, [5]);
});

test('conflicts on current states use up the attempts', async (t) => {
  const { rival, callsOf } = await account(t);
  let runs = 0;
  const overtaken: Command = async ({ load }) => (
    await load(Account, 'a'),
    rival(++runs),
    Withdrawn('a', { amount: 0 })
  );
  await assert.rejects(callsOf(overtaken, 2), ConflictError);
  assert.equal(runs, 3);
});

test('commands read first while other instances often outdate their states', async (t) => {
  const { rival, callsOf } = await account(t);
  for (let i = 0; i < 40; i++) await callsOf((rival(100), withdraw(1)));
  assert.deepEqual(await callsOf(withdraw(1)), ['local 80', 'append']);
  for (let i = 0; i < 40; i++) await callsOf(withdraw(1));
  assert.deepEqual(await callsOf(withdraw(1)), ['append']);
});

test('a generated append id is a UUID of version 8 that begins with its known position', async (t) => {
  const { node, client } = await account(t);
  node.head = 0x1234n;
  await client.append(Withdrawn('a', { amount: 1 }), { conditions: [{ source: 'a', version: node.head }] });
  assert.match(Buffer.from(node.appends[0]?.appendId?.id ?? []).toString('hex'), /^0000000012348...[89ab]/);
});

test('linearizable reads go to the leader, and local ones stay', async (t) => {
  const [leader] = await MockNode.start(t);
  const [follower, client] = await MockNode.start(t);
  client.cluster.nodes.leader = leader.address;
  for (const local of [false, true]) {
    await client.head({ local });
    await client.read({ local }).next();
  }
  await client.decide(async ({ load }) => (await load(Account, 'a'), []));
  assert.deepEqual(
    [leader.calls, follower.calls],
    [
      ['GetHead', 'Read', 'Read', 'Read'],
      ['GetHead', 'Read'],
    ],
  );
});

test("a fold gets each event's record, and a state that needs the log's fields is read after its commit", async (t) => {
  const { rival, callsOf } = await account(t);
  rival(1);
  for (const [field, calls, expected] of [
    ['key', ['append'], ['', 'k']],
    ['position', ['local 4', 'append'], [1n, 2n, 3n, 4n]],
  ] as const) {
    const Fields = aggregate({
      events,
      initial: (): unknown[] => [],
      evolve: (seen, _event, record) => [...seen, record[field]],
    });
    let seen;
    const command: Command = async ({ load }) => (
      (seen = await load(Fields, 'a')),
      Withdrawn('a', { amount: 0 }, { key: 'k' })
    );
    await callsOf(command);
    assert.deepEqual([await callsOf(command), seen], [calls, expected]);
  }
});
