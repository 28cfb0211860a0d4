// A log moves between two fresh clusters under load: node real-moves.js FIRST SECOND VARVE_COMMAND...
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { eventType, type Handler, typeOnly, VarveClient } from '../src/index.js';
import { all, until } from './mock-node.js';
import { addLine, createTables, intoLines, lines } from './postgres.js';

const [first = '', second = '', program = '', ...programArguments] = process.argv.slice(2);
const client = new VarveClient({
  targets: first,
  otherClusters: [{ targets: second }],
  log: 'tenant-a',
  timeoutMs: 120_000,
});
const onlyFirst = new VarveClient({ targets: first, log: 'tenant-a', timeoutMs: 120_000 });
after(() => {
  client.close();
  onlyFirst.close();
});

async function move(from: string, to: string): Promise<void> {
  const command = [...programArguments, 'log', 'move', 'tenant-a', '--target', from, '--to', to, '--deadline', '60'];
  await promisify(execFile)(program, [...command, '--yes']);
  await promisify(execFile)(program, [...command, '--finish', '--force']);
}

function reactIn(source: string): Handler {
  return (event, context) => context.append({ source, type: 'Reacted', json: event.json() });
}

test('writers, a subscription, consumers and a read model follow a log there and back', async () => {
  const orders = { filter: { anyOf: [{ source: 'orders' }] } };
  const prefixGroup = { name: 'all', logPrefix: 'tenant-' };
  await client.logs.create('tenant-a');
  await client.groups.create('own', orders);
  for (const { groups } of client.clusters) await groups.create(prefixGroup, orders);
  await createTables();
  const model = client.readModel('orders', {
    ...intoLines,
    sources: ['orders'],
    events: [eventType('Ordered', typeOnly<number>())],
    on: { Ordered: addLine },
    logPrefix: '',
  });
  const seen: Record<string, number[]> = { orders: [], own: [], prefix: [] };
  const written: number[] = [];
  const stop = new AbortController();
  const stopWriting = new AbortController();
  const allSeen = (count: number) => until(() => Object.values(seen).every(({ length }) => length >= count));

  async function write() {
    while (!stopWriting.signal.aborted) {
      // Pipelined, so that a reordered or repeated append conflicts.
      const batch = [0, 1, 2].map((offset) => written.length + offset);
      written.push(...batch);
      await Promise.all(
        batch.map((n) =>
          client.append(
            { source: 'orders', type: 'Ordered', json: n },
            { conditions: [{ source: 'orders', version: BigInt(n) }] },
          ),
        ),
      );
      await setTimeout(200);
    }
  }

  async function follow() {
    for await (const event of client.subscribe()) {
      if (event.source === 'end') return;
      seen[event.source]?.push(event.json<number>());
    }
  }

  async function operate() {
    await allSeen(3);
    await move(first, second);
    await allSeen(written.length + 3);
    const [left] = await all(onlyFirst.logs.list({ prefix: 'tenant-' }));
    assert.ok(left?.movedTo);
    await assert.rejects(onlyFirst.head(), { code: 'LOG_MOVED', movedTo: left.movedTo });
    assert.deepEqual(await client.logs.create('tenant-a'), []);
    assert.equal((await client.groups.update('own', { attempts: 7 })).attempts, 7);
    await move(second, first);
    await allSeen(written.length + 3);
    stopWriting.abort();
    await allSeen(written.length);
    await model.waitFor(await client.head(), { log: client.name });
    assert.deepEqual(model.failures, new Map());
    stop.abort();
    await client.append({ source: 'end', type: 'Ended' });
  }

  const options = { signal: stop.signal, batchEvents: 100 };
  await Promise.all([
    write(),
    follow(),
    operate(),
    model.run(stop),
    client.groups.handle('own', { sources: 'all', ...options, otherwise: reactIn('own') }),
    client.intents.decide('intents', { Wish: () => [] }, options),
    ...client.clusters.map(({ groups }) =>
      groups.handle(prefixGroup, { sources: 'all', ...options, otherwise: reactIn('prefix') }),
    ),
  ]);

  assert.deepEqual(seen, { orders: written, own: written, prefix: written });
  assert.deepEqual(
    await lines('tenant-a'),
    written.map((n) => `orders${n + 1}`),
  );
});

test('a log of the second cluster is created once, and its drop can be repeated', async () => {
  assert.deepEqual(await client.clusters[1]?.logs.create('other'), ['other']);
  assert.deepEqual(await client.logs.create(['other', 'new']), ['new']);
  await assert.rejects(onlyFirst.log('other').head(), { code: 'LOG_NOT_FOUND' });
  await client.log('other').append({ source: 's', type: 'T' });

  await client.logs.drop('other');
  await client.logs.drop('other');

  await assert.rejects(client.log('other').append({ source: 's', type: 'T' }), { code: 'LOG_NOT_FOUND' });
  await assert.rejects(client.logs.drop('never'), { code: 'LOG_NOT_FOUND' });
  for (const name of ['', 'a b']) await assert.rejects(client.logs.create(name), { code: 'INVALID_ARGUMENT' });
});
