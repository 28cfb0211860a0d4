import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toRecordedEvent } from '../src/events.js';
import * as pb from '../src/generated/varve/v1/event.js';
import { type RecordedEvent, VarveClient } from '../src/index.js';
import { Count, T } from './counted.js';
import { consume } from './mock-group.js';
import { MockNode, until } from './mock-node.js';

const EVENT = { source: 's', type: 'T' };
const IS_NEW = { source: 's', exists: false };
const FILTER = { anyOf: [{ types: ['T'] }] };

/** Passes a value as plain JavaScript can. */
const untyped = (value: unknown) => value as never;

test('input that would be ignored is refused by its field', async (context) => {
  const [node, client] = await MockNode.start(context);
  const { groups, logs } = client;
  const append = (options: unknown) => client.append(EVENT, untyped(options));
  const event = (fields: object) => client.append({ ...EVENT, ...fields });
  const read = (options: unknown) => client.read(untyped(options)).next();
  const cases: [string, () => unknown][] = [
    ['expectedVersion', () => append({ expectedVersion: 0n })],
    ['condition', () => append({ condition: IS_NEW })],
    ['condtions', () => append({ condtions: [IS_NEW] })],
    ['conditoins', () => append({ conditoins: [IS_NEW] })],
    ['append_id', () => append({ append_id: {} })],
    ['options', () => append([IS_NEW])],
    ['options', () => append(0n)],
    ['exists', () => append(IS_NEW)],
    ['type', () => append(EVENT)],
    ['log', () => append({ log: 'other' })],
    ['signal', () => append({ signal: new AbortController() })],
    ['append.conditions[0].source', () => append({ conditions: [{ source: 's', filter: FILTER, after: 0n }] })],
    ['append.events[0].payload', () => event({ payload: { amount: 5 } })],
    ['append.events[0].dataBase64', () => event({ dataBase64: 'AA==', recorded: '2026-01-01T00:00:00Z' })],
    ['append.events[0].data', () => event({ position: 1, data: 'hi', recorded: '2026-01-01T00:00:00Z' })],
    ['ifVersion', () => append({ ifVersion: 0 })],
    ['append.events[0].tag', () => event({ json: 1, tag: 'x' })],
    ['append.events[0].tombstone', () => event({ tombstone: 'false' })],
    ['append.events[0]', () => client.decide(() => untyped(undefined))],
    ['conditions', () => client.decide(() => EVENT, untyped({ conditions: [IS_NEW] }))],
    ['selection.limit', () => client.load(Count, untyped({ filter: FILTER, limit: 1 }))],
    ['selection.source', () => client.load(Count, untyped({ source: 's', filter: FILTER }))],
    ['options', () => read('s')],
    ['afterPosition', () => read({ afterPosition: 1n })],
    ['filter.types', () => read({ filter: { sourcePrefixes: ['s'], types: ['T'] } })],
    ['filter.anyOf[0].type', () => read({ filter: { anyOf: [EVENT] } })],
    ['fromPosition', () => client.subscribe(untyped({ fromPosition: 1n })).next()],
    ['timeout', () => client.head(untyped({ timeout: 1 }))],
    ['prefix', () => client.readLatest('s', untyped({ prefix: 'k' })).next()],
    ['options', () => client.listSources(untyped('s')).next()],
    ['options', () => logs.create('a', untyped('b'))],
    ['types', () => groups.create('g', untyped({ types: ['T'] }))],
    ['filter', () => groups.update('g', untyped({ filter: FILTER }))],
    ['options', () => groups.resume('g', untyped('s'))],
    ['sources', () => groups.resume('g', untyped({ sources: ['s'] }))],
    ['log', () => groups.rewind({ name: 'g', logPrefix: 't-' }, 'first', untyped({ log: 't-1' }))],
    ['upTo.log', () => groups.skip('g', untyped({ source: 's', version: 1n, log: 'other' }))],
    ['group.prefix', () => groups.delete(untyped({ name: 'g', prefix: 't-' }))],
    ['onErased', () => groups.handle('g', untyped({ otherwise: String, onErased: true }))],
    ['otherwise', () => groups.handle('g', untyped({ otherwise: true }))],
    ['filter', () => groups.handle('g', untyped({ otherwise: String, filter: FILTER }))],
    ['sources', () => groups.handle('g', untyped({ otherwise: String }))],
    ['events', () => groups.handle('g', untyped({ sources: 'all' }))],
    ['on', () => groups.handle('g', untyped({ sources: 'all', events: [T] }))],
    ['otherwise', () => client.readModel('r', untyped({ otherwise: true }))],
    ['ssl', () => new VarveClient(untyped({ targets: node.address, ssl: {} }))],
  ];

  for (const [field, call] of cases)
    await assert.rejects(Promise.resolve().then(call), { code: 'INVALID_ARGUMENT', field }, String(call));
  for (const lost of [NaN, -Infinity, new Map(), new Set(), new Date(NaN), new Error('x'), Promise.resolve()])
    await assert.rejects(event({ json: [{ lost }] }), { field: 'append.events[0].json', message: /at "lost"/ });
  assert.deepEqual(node.appends, []);
});

test('harmless extra properties are accepted', async (context) => {
  const [node, client] = await MockNode.start(context);
  const state = { source: 's', version: 0n, lastPosition: 0n };
  const shared = { timeoutMs: 60_000, log: 'default', traceId: '7', locale: 'nb', expectedVersion: undefined };
  const event = { ...EVENT, date: 'today', json: { at: new Date(0), absent: undefined, none: null } };

  await client.append([event, { ...state, ...{ traceId: '7' }, type: 'T' }], { ...shared, conditions: [state] });
  await client.read({ ...shared, ...state }).next();
  const group = await client.groups.create('g', { timeToAnswerMs: 100, attempts: 1, maxBehind: 1 });
  await client.groups.create(group, group);

  assert.equal(String(node.appends[0]?.events[0]?.data), '{"at":"1970-01-01T00:00:00.000Z","none":null}');
});

test("a reaction's options are checked too", async (context) => {
  const group = await consume(context, (_event, { append }) => append(EVENT, untyped({ condition: IS_NEW })));

  group.deliver([1]);
  await group.answered(1);

  assert.equal(group.answers[0]?.error, 'condition: would be ignored; use conditions');
});

test('a consumer reports group settings that the group does not have', async (context) => {
  const { node } = await consume(context, () => undefined, untyped({ timeToAnswerMs: 60_000, attempts: 3 }));
  await until(() => node.warnings.length > 0);
  assert.deepEqual(
    node.warnings.map(({ field }) => field),
    ['attempts'],
  );
});

test('JSON.stringify loses nothing of an event', () => {
  const metadata = Buffer.from('{"id":9007199254740993}');
  const event = toRecordedEvent(
    pb.RecordedEvent.create({
      position: 2n ** 53n + 1n,
      version: 2n,
      clientSequence: 3n,
      data: Buffer.from('{"a":1}'),
      metadata,
    }),
  );

  const { position, version, origin, data, metadataBase64 } = JSON.parse(JSON.stringify(event)) as Record<
    string,
    unknown
  >;

  assert.deepEqual(
    [position, version, origin, data, metadataBase64],
    ['9007199254740993', 2, { clientId: '', bufferId: '', sequence: 3 }, { a: 1 }, metadata.toString('base64')],
  );
});

test('payloads can be typed, and test doubles of events need no generic json()', () => {
  const event = toRecordedEvent(pb.RecordedEvent.create({ data: Buffer.from('{"amount":5}') }));
  const double: RecordedEvent = { ...event, json: () => ({ amount: 2 }) };

  assert.equal(event.json<{ amount: number }>().amount + double.json<{ amount: number }>().amount, 7);
});
