// What the manual's examples leave out, against a fresh cluster: node real-nodes.js TARGETS
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { type Handler, VarveClient } from '../src/index.js';
import { all } from './mock-node.js';

const targets = process.argv[2] ?? '';
const client = new VarveClient({ targets, timeoutMs: 60_000 });
after(() => client.close());

async function freshLog(name: string) {
  assert.deepEqual(await client.logs.create(name), [name]);
  return client.log(name);
}

test('every field of an event comes back', async () => {
  const log = await freshLog('fields');
  const labels = {
    source: 'søk/😀',
    type: 'T',
    sourceType: 'A',
    streamType: 'B',
    streamId: 'C',
    tags: ['x', 'y'],
    key: 'k',
  };
  const rest = { tombstone: true, contentType: 'image/png', id: '7', occurred: new Date(-1500) };
  const bytes = { data: Buffer.alloc(1 << 20, 255), metadata: Buffer.from('{}') };

  const { recorded } = await log.append({ ...labels, ...rest, ...bytes });

  const [event] = await all(log.read());
  assert.deepEqual(
    { ...event, json: 0 },
    { ...labels, ...rest, ...bytes, position: 1n, version: 1n, recorded, origin: undefined, json: 0 },
  );
  await assert.rejects(log.append({ source: '', type: 'T' }), {
    code: 'INVALID_ARGUMENT',
    field: 'append.events[0].source',
  });
});

test('reads and subscriptions can begin at a time', async () => {
  const log = await freshLog('times');
  const event = { source: 's', type: 'T' };
  const { recorded } = await log.append(event);
  let later;
  do later = await log.append(event);
  while (later.recorded <= recorded);

  const afterPosition = await log.positionAt(recorded);

  assert.equal(afterPosition, later.lastPosition - 1n);
  assert.equal((await all(log.read({ fromPosition: afterPosition + 1n }))).length, 1);
  const following = log.subscribe({ afterPosition });
  assert.equal((await following.next()).value?.position, later.lastPosition);
  await following.return();
  for (const before of [recorded.getTime() - 1, -1500]) assert.equal(await log.positionAt(new Date(before)), 0n);
  assert.deepEqual(await all(log.read({ fromPosition: (await log.positionAt(new Date('9999-01-01'))) + 1n })), []);
  await assert.rejects(log.positionAt(new Date(NaN)), { code: 'INVALID_ARGUMENT', field: 'time' });
  await assert.rejects(all(log.read({ since: recorded } as object)), /positionAt/);
});

test('lists go on behind their first page', async () => {
  const log = await freshLog('pages');
  const names = Array.from({ length: 2100 }, (_, n) => `n${10_000 + n}`);
  await Promise.all(
    names.map((name) =>
      log.append([
        { source: name, type: 'T' },
        { source: 'keys', type: 'T', key: name },
      ]),
    ),
  );

  assert.deepEqual(
    (await all(log.listSources({ prefix: 'n' }))).map(({ source }) => source),
    names,
  );
  assert.deepEqual(
    (await all(log.readLatest('keys'))).map(({ key }) => key),
    names,
  );
  assert.deepEqual(await log.source('keys'), { source: 'keys', version: 2100n, lastPosition: 4200n });
  assert.equal((await all(log.read({ filter: { sourcePrefixes: ['n100'], exceptTypes: ['U'] } }))).length, 100);
});

test('decisions that race all count, and one with a stored id counts once', async () => {
  const log = await freshLog('counter');
  const appendId = await log.newAppendId();
  const count = (options: object) =>
    log.decide(async (decision) => {
      const { length } = await decision.read({ filter: { anyOf: [{ tags: ['counted'] }] } });
      return { source: `count-${length + 1}`, type: 'T', tags: ['counted'] };
    }, options);

  await Promise.all([{}, {}, {}, {}, { appendId }, { appendId }].map(count));

  assert.deepEqual(
    (await all(log.read())).map(({ source }) => source),
    ['count-1', 'count-2', 'count-3', 'count-4', 'count-5'],
  );
  assert.equal((await count({ appendId }))?.replayed, true);
});

test('a log is known by its identity until it is dropped', async (context) => {
  const log = await freshLog('dropped');
  await log.head();
  assert.deepEqual(
    (await all(client.logs.list({ prefix: 'drop' }))).map(({ identity }) => identity),
    [log.identity],
  );
  const mistaken = new VarveClient({ targets, logIdentity: log.identity, timeoutMs: 60_000 });
  context.after(() => mistaken.close());
  await assert.rejects(mistaken.append({ source: 's', type: 'T' }), { code: 'LOG_IDENTITY_MISMATCH' });
  mistaken.forgetIdentity();
  await mistaken.append({ source: 's', type: 'T' });

  await client.logs.drop('dropped');

  await assert.rejects(log.head(), { code: 'LOG_NOT_FOUND' });
  await assert.rejects(log.append({ source: 's', type: 'T' }), { code: 'LOG_NOT_FOUND' });
});

test('a group parks, resumes, skips and rewinds, and its reactions land once', async () => {
  const log = await freshLog('work');
  const filter = { anyOf: [{ types: ['Work'] }] };
  const group = await client.groups.create({ name: 'g', log: 'work' }, { filter, attempts: 2, backoffMs: 1 });
  await log.append(['good', 'bad', 'bad', 'good'].map((source) => ({ source, type: 'Work' })));
  const handler: Handler = async ({ source, version }, { decide }) => {
    if (source === 'bad' && version === 1n) throw new Error('it is bad');
    await decide(async (decision) => {
      const done = `done-${source}-${version}`;
      if ((await decision.version(done)) > 0n) throw new Error('done twice');
      return { source: done, type: 'Done' };
    });
  };
  async function parkedAfterConsuming() {
    await client.groups.consume(group, handler, { concurrency: 2, batchEvents: 2, untilIdle: true });
    return (await client.groups.describe(group)).parked.map(
      ({ source, version, error }) => `${source} ${version}: ${error}`,
    );
  }

  assert.deepEqual(await parkedAfterConsuming(), ['bad 1: it is bad']);
  assert.equal(await client.groups.resume(group), 1n);
  assert.deepEqual(await parkedAfterConsuming(), ['bad 1: it is bad']);
  assert.equal(await client.groups.skip(group, { source: 'bad', version: 1n }), true);
  assert.deepEqual(await parkedAfterConsuming(), []);
  await client.groups.rewind(group, 'first');
  assert.deepEqual(await parkedAfterConsuming(), ['bad 1: it is bad']);
  assert.equal(await log.head(), 7n);

  assert.deepEqual(await all(client.groups.list({ log: 'work' })), [group]);
  assert.deepEqual(await client.groups.create(group, group), group);
  assert.deepEqual(await client.groups.update(group, { retryParkedMs: 5000 }), { ...group, retryParkedMs: 5000 });
  assert.equal(await client.groups.delete(group), true);
  await assert.rejects(client.groups.consume(group, handler), { code: 'GROUP_NOT_FOUND' });
});

test('a consumer that is stopped has all its acknowledgements confirmed, and the next takes the rest in order', async () => {
  const log = await freshLog('shared-1');
  const group = await client.groups.create({ name: 'g', logPrefix: 'shared-' });
  await log.append(Array.from({ length: 3000 }, (_, n) => ({ source: `s${n % 500}`, type: 'T' })));
  const versions = new Map<string, bigint>();
  const stop = new AbortController();
  let handled = 0;
  let confirmed = 0;
  const handler: Handler = ({ source, version }) => {
    if (version === (versions.get(source) ?? 0n) + 1n) versions.set(source, version);
    if (++handled === 1000) stop.abort();
  };

  await client.groups.consume(group, handler, { concurrency: 4, signal: stop.signal, onConfirmed: () => confirmed++ });
  assert.equal(confirmed, handled);
  await client.groups.consume(group, handler, { concurrency: 4, untilIdle: true });

  assert.equal(handled, 3000);
  assert.deepEqual([...versions.values()], Array<bigint>(500).fill(6n));
});
