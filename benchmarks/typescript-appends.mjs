// Conditional appends of the TypeScript client, as 'varve bench append' makes them. Prints how many landed a second.
// usage: node typescript-appends.mjs TARGETS WARMUP_SECONDS SECONDS
import { randomBytes, randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import { VarveClient } from '../client/typescript/target/src/index.js';

const IN_FLIGHT = 256;
const SOURCES_EACH = 32;
const SIZE = 128;

const [targets, warmup, seconds] = process.argv.slice(2);
const client = new VarveClient({ targets, timeoutMs: 60_000 });
const run = randomUUID().slice(0, 8);
const randomness = randomBytes(1 << 20);
const stop = new AbortController();
let landed = 0;

async function keepAppending(lane) {
  const sources = Array.from({ length: SOURCES_EACH }, (_, n) => ({
    source: `bench-${run}-${lane}-${n}`,
    version: 0n,
  }));
  const labels = {
    type: 'Measured',
    sourceType: 'Bench',
    tags: [`slot:${lane}`],
    contentType: 'application/octet-stream',
  };
  for (let n = 0; !stop.signal.aborted; n++) {
    const expected = sources[n % SOURCES_EACH];
    const from = Math.floor(Math.random() * (randomness.length - SIZE));
    const data = randomness.subarray(from, from + SIZE);
    const event = { source: expected.source, ...labels, data };
    await client.append(event, { conditions: [expected] });
    expected.version++;
    landed++;
  }
}

const lanes = Promise.all(Array.from({ length: IN_FLIGHT }, (_, lane) => keepAppending(lane)));
await setTimeout(warmup * 1000);
const began = { landed, at: performance.now() };
await setTimeout(seconds * 1000);
console.log(Math.round(((landed - began.landed) * 1000) / (performance.now() - began.at)));
stop.abort();
await lanes;
client.close();
