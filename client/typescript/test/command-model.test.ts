// Concurrent commands of one client, under random delays, against folds of the log.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { Turns } from '../src/decisions/turns.js';
import type { Command } from '../src/index.js';
import { ALL, Balance, ModelBank } from './model-bank.js';
import { Added } from './model-log.js';
import { seededRandom, Simulation } from './simulation.js';

const ACCOUNTS = ['a', 'b', 'c'];

type Property = (bank: ModelBank, simulation: Simulation) => Promise<void>;

async function check(t: TestContext, property: Property): Promise<void> {
  const simulation = new Simulation(t);
  for (let seed = 1; seed <= 30; seed++) {
    simulation.below = seededRandom(seed);
    await simulation.run(property(new ModelBank(simulation), simulation)).catch((cause: unknown) => {
      throw new Error(`seed ${seed}: ${String(cause)}`, { cause });
    });
  }
}

/** In a random order, and at least one. */
function someOf<T>(values: T[], { below }: Simulation): [T, ...T[]] {
  const rest = [...values];
  return Array.from({ length: 1 + below(values.length) }, () => rest.splice(below(rest.length), 1)[0]) as [T, ...T[]];
}

const rush: Property = async (bank, simulation) => {
  const count = 30;
  const isByTag = simulation.below(4) === 0;
  const commands = Array.from({ length: count }, async () => {
    const accounts = someOf(ACCOUNTS, simulation);
    const states = isByTag ? [ALL] : accounts;
    let seen: number[] = [];
    const command: Command = async ({ load }) => {
      seen = await Promise.all(states.map((state) => load(Balance, state)));
      return Added(accounts[0], 2);
    };
    await simulation.pause(simulation.below(40));
    const before = Number((await bank.decide(command))?.firstPosition) - 1;
    assert.deepEqual(
      seen,
      states.map((state) => bank.balance(state, before)),
    );
  });
  await Promise.all(commands);
  assert.ok(bank.runs <= 2 * count, `too many runs: ${bank.runs}`);
};

test('simultaneous commands all commit on current states, in at most two runs on average', (t) => check(t, rush));

test('the model finds commands that do not take turns', (t) => {
  t.mock.method(Turns.prototype, 'take', () => Promise.resolve({ hasWaited: false, end: () => undefined }));
  return assert.rejects(check(t, rush), /too many runs/);
});
