import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Command, sequence, Share, Timer } from '../src/index.js';
import { Account, Deposited, NotEnoughMoney, redeem, Used, withdraw } from './bank.js';
import { MockNode } from './mock-node.js';

const deposit = (amount: number) => () => Deposited('a', { amount });

test('a rejection ends a sequence, and one that is caught leaves no events behind', async (t) => {
  const [node, client] = await MockNode.start(t);
  const overdraw = sequence(deposit(100), withdraw('a', 70), withdraw('a', 70));
  await assert.rejects(client.decide(overdraw), new NotEnoughMoney(40));
  await assert.rejects(client.decide(sequence(redeem('a', 'x'), redeem('b', 'x'))), /used/);
  const attempt: Command = (decision) => Promise.resolve(overdraw(decision)).catch(() => []);
  await assert.rejects(client.decide(sequence(attempt, withdraw('a', 1))), new NotEnoughMoney(1));
  assert.deepEqual([node.appends.flatMap(({ events }) => events), node.warnings], [[], []]);
});

test("the client's load sees the earlier events of a sequence, but not its timers", async (t) => {
  const [node, client] = await MockNode.start(t);
  const later = () => [Timer.after(1, 't', Deposited('a', { amount: 1 })), Share.read({ user: 'ada' }, 'a')];
  const double = async () => Deposited('a', { amount: (await client.load(Account, 'a')).balance });
  await client.decide(sequence(deposit(5), later, double));
  assert.equal(String(node.appends[0]?.events[3]?.data), '{"amount":5}');
});

test('a load by a field is refused if an earlier event may match it', async (t) => {
  const [, client] = await MockNode.start(t);
  const byField: Command = async ({ load }) => (
    await load(Used, { filter: { anyOf: [{ types: ['Redeemed'], fields: { code: 'x' } }] } }),
    []
  );
  await client.decide(sequence(deposit(1), byField));
  await assert.rejects(client.decide(sequence(redeem('a', 'x'), byField)), { field: 'filter.fields' });
});

test('commands that are called with one decision, and change one state, are warned of', async (t) => {
  const [node, client] = await MockNode.start(t);
  const both =
    (...commands: Command[]): Command =>
    async (decision) =>
      (await Promise.all(commands.map(async (command) => command(decision)))).flat();
  await client.decide(both(withdraw('a', 0), withdraw('b', 0)));
  await client.decide(sequence(withdraw('c', 0), withdraw('c', 0)));
  assert.equal(node.warnings.length, 0);
  await client.decide(both(withdraw('d', 0), withdraw('d', 0)));
  assert.match(node.warnings.map(({ message }) => message).join(), /twice .* sequence\(\)$/);
});

test('a sequence that is called beside another command counts as one of them', async (t) => {
  const [node, client] = await MockNode.start(t);
  const twice = sequence(withdraw('a', 0), withdraw('a', 0));
  await client.decide(async (decision) => (await decision.load(Account, 'a'), twice(decision)));
  assert.equal(node.warnings.length, 0);
  await client.decide(async (decision) => [await twice(decision), await twice(decision)].flat());
  assert.match(String(node.warnings[0]), /twice/);
});

test("a step that uses the outer command's decision sees the earlier steps", async (t) => {
  const [, client] = await MockNode.start(t);
  const outer: Command = (decision) =>
    sequence(deposit(100), withdraw('a', 70), () => withdraw('a', 70)(decision))(decision);
  await assert.rejects(client.decide(outer), new NotEnoughMoney(40));
});
