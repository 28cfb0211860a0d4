// A consumer for fault tests: node fault-consumer.js TARGETS GROUP REACTION_LOG
// It reacts to each event once, prints one line for each fact, and stops in good order on SIGTERM.
import { writeSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { VarveClient } from '../src/index.js';

const [targets, group, log] = process.argv.slice(2);
if (!targets || !group || !log) throw new Error('usage: node fault-consumer.js TARGETS GROUP REACTION_LOG');

/** Writes at once, so that a kill loses no fact. */
function print(line: string): void {
  writeSync(1, `${line}\n`);
}

const stop = new AbortController();
process.once('SIGTERM', () => {
  stop.abort();
});

const client = new VarveClient({ targets });
await client.groups.handle(group, {
  sources: 'all',
  async otherwise({ source, version, type }, context) {
    print(`started ${source} ${process.hrtime.bigint() / 1000n}`);
    try {
      print(`delivered ${context.delivery} ${source} ${version}`);
      if (type === 'Slow') await setTimeout(1500);
      await context.append({ source, type: 'Reacted', data: `{"version":${version}}` }, { log });
      print(`handled ${context.delivery} ${source} ${version}`);
    } finally {
      print(`ended ${source} ${process.hrtime.bigint() / 1000n}`);
    }
  },
  concurrency: 4,
  signal: stop.signal,
  onConfirmed: (delivery) => {
    print(`confirmed ${delivery}`);
  },
});
client.close();
