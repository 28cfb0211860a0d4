import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { toNewEvent, toRecordedEvent } from '../src/events.js';
import { RecordedEvent } from '../src/generated/varve/v1/event.js';
import { aggregate, eventType, JsonNumber, type NewEvent, NewerEventError, typeOnly } from '../src/index.js';
import type { VarveClient } from '../src/index.js';
import { Account, Deposited, events, Redeemed, Used } from './bank.js';

const stored = (event: NewEvent) =>
  toRecordedEvent(RecordedEvent.create({ ...toNewEvent('event', event), position: 1n }));

const MovedV1 = eventType('Moved', z.object({ address: z.string() }));
const Moved = MovedV1.next(z.object({ address: z.string(), country: z.string() }), (old) => ({ ...old, country: '?' }));

test('an event has its declared tags, its extras, and its generation from 2 on', () => {
  assert.deepEqual(Redeemed('a', { code: 'x', amount: 5 }, { tags: ['own'], id: '7' }), {
    source: 'a',
    type: 'Redeemed',
    id: '7',
    tags: ['voucher:x', 'own'],
    data: '{"amount":5,"code":"x"}',
    metadata: undefined,
  });
  const moved = Moved('a', { address: 'x', country: 'no' }, { metadata: { by: 'ada' } });
  assert.equal(moved.metadata, '{"eventGeneration":2,"by":"ada"}');
  assert.equal(eventType('Closed')('a').data, '{}');
});

test("the stored payload has the schema's defaults, and lacks unknown properties", () => {
  let count = 0;
  const Made = eventType('Made', z.object({ number: z.int().default(() => ++count) }));
  const body = { password: 'secret' } as object;
  assert.equal(Made('a', body).data, '{"number":1}');
});

test("a transform's input is stored, so that it is applied once", () => {
  const Paid = eventType('Paid', z.object({ amount: z.number().transform((euros) => euros * 100) }));
  assert.deepEqual(Paid.decode(stored(Paid('a', { amount: 2 }))), { amount: 200 });
});

test('data that is invalid, or would be read back differently, is refused', () => {
  const refused = (make: () => unknown, message: RegExp) => assert.throws(make, { code: 'INVALID_ARGUMENT', message });
  refused(() => Deposited('a', { amount: 1.5 }), /cannot be a Deposited: amount: /);
  refused(() => eventType('T', z.object({ at: z.date() }))('a', { at: new Date() }), /time\(\) of varve-client\/zod/);
  refused(() => eventType('T', typeOnly<{ at: Date[] }>())('a', { at: [new Date()] }), /data.at.0 would change/);
  refused(() => eventType('T', typeOnly<{ n: number }>())('a', { n: NaN }), /NaN/);
  const slow = z.object({}).refine(() => Promise.resolve(true));
  refused(() => eventType('T', slow)('a', {}), /asynchronous/);
  refused(() => Redeemed('a', { code: '', amount: 5 }), /tags.voucher/);
  for (const source of ['', undefined, null]) refused(() => Deposited(source as string, { amount: 1 }), /^source/);

  const Due = eventType('Due', z.object({ at: z.coerce.date(), id: z.coerce.bigint(), note: z.string().optional() }));
  const due = { at: new Date(5), id: 2n ** 62n + 1n, note: undefined };
  assert.deepEqual(Due.decode(stored(Due('a', due))), { at: due.at, id: due.id });
});

test('no number is rounded', () => {
  const Any = eventType('T', typeOnly<unknown[]>());
  const data = '[9007199254740993, 0.30000000000000004, 1.2345678901234567891, 19.900000000000000000, 1.0E23]';
  assert.deepEqual(Any.decode(stored({ source: 'a', type: 'T', data })), [
    9007199254740993n,
    0.1 + 0.2,
    new JsonNumber('1.2345678901234567891'),
    19.9,
    1e23,
  ]);
  const huge = stored({ source: 'a', type: 'Deposited', data: '{"amount":9007199254740993}' });
  assert.throws(() => Deposited.decode(huge), /cannot be read: amount: .*bigint/);
});

test('older generations and former names are read, and newer generations are not', () => {
  const Third = Moved.next(z.string(), ({ address, country }) => `${address} ${country}`, { formerly: ['Relocated'] });
  assert.equal(Third.decode(stored(MovedV1('a', { address: 'x' }))), 'x ?');
  assert.equal(Third.decode(stored({ ...MovedV1('a', { address: 'x' }), type: 'Relocated' })), 'x ?');
  assert.throws(() => Moved.decode(stored(Third('a', 'x'))), NewerEventError);
  const onlySecond = eventType('Moved', z.object({}), { generation: 2 });
  assert.throws(() => onlySecond.decode(stored(MovedV1('a', { address: 'x' }))), /generation 1 has no upcaster/);
});

test("a newer event is a device's if a device has pushed it, but not if it was imported", () => {
  const newer = toNewEvent('event', Moved('a', { address: 'x', country: 'no' }));
  const pushedBy = (clientId: string) =>
    toRecordedEvent(RecordedEvent.create({ ...newer, position: 1n, clientId, bufferId: 'b', clientSequence: 1n }));
  assert.throws(() => MovedV1.decode(pushedBy('till')), { fromDevice: true });
  assert.throws(() => MovedV1.decode(pushedBy('varve-import')), { fromDevice: false });
});

for (const [fields, message] of [
  [{ data: '{"amount":1,"amount":2}' }, /repeats a property/],
  [{ data: '{"amount":1}', contentType: 'text/plain' }, /not JSON/],
  [{ data: '{"amount":1}', metadata: '{"eventGeneration":"2"}' }, /eventGeneration/],
  [{ data: '{"amount":1}', type: 'Other' }, /not a Deposited/],
] as const)
  test(`an event with ${JSON.stringify(fields)} is unreadable`, () => {
    const event = stored({ source: 'a', type: 'Deposited', ...fields });
    assert.throws(() => Deposited.decode(event), { name: 'VarveError', message });
  });

test('contradictory declarations are refused', () => {
  const fold = { initial: () => 0, evolve: () => 0 };
  assert.throws(() => aggregate({ ...fold, events: [Moved, MovedV1] }), /only the newest generation/);
  assert.throws(() => aggregate({ ...fold, events: [Deposited], ignore: ['PaidIn'] }), /also among the events/);
  assert.throws(() => aggregate({ ...fold, events: [] }), /at least 1/);
  assert.throws(() => aggregate({ ...fold, events: [undefined as never] }), /eventType/);
});

// The build fails if the compiler accepts one of these mistakes.
export async function compilerRejects(client: VarveClient): Promise<unknown[]> {
  return [
    // @ts-expect-error only one of the types has a code
    aggregate({ events, initial: () => '', evolve: (_state, { data }) => data.code as string }),
    aggregate({
      events,
      initial: () => '',
      evolve: (code, event) => (event.type === 'Redeemed' ? event.data.code : code),
    }),
    // @ts-expect-error a case is missing
    aggregate({ events, initial: () => 0, evolve: (sum, { type }) => (type === 'Deposited' ? sum : undefined) }),
    // @ts-expect-error the amount is missing
    Deposited('a', {}),
    // @ts-expect-error the upcaster omits the country
    MovedV1.next(z.object({ address: z.string(), country: z.string() }), (old) => old),
    // @ts-expect-error not all of the aggregate's types declare this tag
    await client.load(Account, { tags: { voucher: 'x' } }),
    // @ts-expect-error the tag's values are strings
    await client.load(Used, { tags: { voucher: 7 } }),
    // @ts-expect-error the type is misspelled
    client.groups.handle('g', { sources: 'all', events, on: { Deposit: () => undefined } }),
    // @ts-expect-error the handler's type has no code
    client.groups.handle('g', { sources: 'all', events, on: { Deposited: ({ data }) => data.code as string } }),
  ];
}

test('a transform does not make the schema store unknown properties', () => {
  const Joined = eventType('Joined', z.object({ roles: z.string().transform((text) => text.split(',')) }));
  const request = { roles: 'a,b', password: 'secret' };
  assert.equal(Joined('s', request).data, '{"roles":"a,b"}');
});
