// Warm decisions of the TypeScript client, by one caller. Prints their rate per second for each length of history.
// usage: node typescript-decisions.mjs TARGETS EVENTS...
import { randomUUID } from 'node:crypto';
import { aggregate, eventType, typeOnly, VarveClient } from '../client/typescript/target/src/index.js';

const SOURCES = 10;
const DECISIONS_PER_SOURCE = 50;

const [targets, ...lengths] = process.argv.slice(2);
const client = new VarveClient({ targets, timeoutMs: 60_000 });
/** @type {import('../client/typescript/target/src/index.js').Schema<{ amount: number }>} */
const payment = typeOnly();
const Paid = eventType('Paid', payment);
const Total = aggregate({
  events: [Paid],
  initial: () => ({ sum: 0 }),
  evolve: ({ sum }, { data }) => ({ sum: sum + data.amount }),
});

/** @param {number} events how many each source has at the start */
async function rate(events) {
  const sources = Array.from({ length: SOURCES }, () => `account/${randomUUID()}`);
  for (const source of sources) {
    const paid = Paid(source, { amount: 1 });
    for (let left = events; left > 0; left -= 1_000) await client.append(Array(Math.min(left, 1_000)).fill(paid));
    await client.load(Total, source);
  }
  const began = performance.now();
  for (let done = 0; done < DECISIONS_PER_SOURCE; done++)
    for (const source of sources)
      await client.decide(async (decision) => {
        const { sum } = await decision.load(Total, source);
        if (sum !== events + done) throw new Error(`${source} has ${sum}`);
        return Paid(source, { amount: 1 });
      });
  return (SOURCES * DECISIONS_PER_SOURCE * 1000) / (performance.now() - began);
}

for (let warmup = 0; warmup < 4; warmup++) await rate(100);
for (const events of lengths) console.log(await rate(Number(events)));
client.close();
