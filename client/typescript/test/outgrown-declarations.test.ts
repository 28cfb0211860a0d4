// Declarations that no longer fit the stored events.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { toNewEvent, toRecordedEvent } from '../src/events.js';
import { RecordedEvent } from '../src/generated/varve/v1/event.js';
import { aggregate, eventType, type NewEvent, type ReadableEventType, type VarveError } from '../src/index.js';
import { MissingTags } from '../src/model/missing-tags.js';
import { TypedHandlers } from '../src/model/typed-handlers.js';
import { MockNode } from './mock-node.js';

const person = z.object({ email: z.string().optional() });
const tags = { email: (data: { email?: string | undefined }) => data.email };
const wire = (event: NewEvent) => RecordedEvent.create({ ...toNewEvent('event', event), position: 1n });

test("a generation that omits its predecessor's tag is warned of, unless it drops it", (t) => {
  const warned = t.mock.method(process, 'emitWarning', () => undefined);
  const First = eventType('Joined', person, { tags });
  First.next(person, (old) => old, { tags });
  First.next(person, (old) => old, { dropsTags: ['email'] }).next(person, (old) => old);
  assert.equal(warned.mock.callCount(), 0);
  First.next(person, (old) => old);
  assert.match(String(warned.mock.calls[0]?.arguments[0]), /generation 2 of 'Joined' .* 'email'.* dropsTags/);
});

const Untagged = eventType('Joined', person);
const Tagged = eventType('Joined', person, { tags });
const Joined = Tagged.next(z.object({ address: z.string() }), (old) => ({ address: old.email ?? '?' }), {
  tags: { email: (data) => data.address },
});

for (const [which, oldest, warnings] of [
  ['lacks the tag', Untagged('a', { email: 'ada@example.org' }), 1],
  ['has the tag', Tagged('a', { email: 'ada@example.org' }), 0],
  ['has no value for the tag', Untagged('a', {}), 0],
] as const)
  test(`loads by a tag give ${warnings} warnings if the type's oldest event ${which}`, async (t) => {
    const [node, client] = await MockNode.start(t);
    const checks = t.mock.method(MissingTags.prototype, 'check');
    node.head = 1n;
    node.onRead = ({ filter }) => (filter?.anyOf[0]?.types.includes('Joined') ? [wire(oldest)] : []);
    const Taken = aggregate({ events: [Joined], initial: () => false, evolve: () => true });
    for (const email of ['x', 'y']) await client.load(Taken, { tags: { email } });
    for (const { result } of checks.mock.calls) await result;
    assert.deepEqual([node.reads.length, node.warnings.length], [3, warnings]);
    for (const { message } of node.warnings) assert.match(message, /^(?!.*ada@).*'Joined'.* 'email'.* field index/);
  });

function warningsOf(type: ReadableEventType, json: object, recorded = new Date()): string[] {
  const warnings: VarveError[] = [];
  const handlers = new TypedHandlers({ sources: 'all', events: [type], on: { T: () => undefined } });
  const event = { ...toRecordedEvent(wire({ source: 's', type: 'T', json })), recorded };
  for (let i = 0; i < 2; i++) handlers.callFor(event, { warn: (warning) => warnings.push(warning) });
  return warnings.map(({ message }) => message);
}

test('a handler that drops a property of an event newer than its process warns once', () => {
  const schema = z.object({ lines: z.array(z.object({ amount: z.int() })) });
  const json = { lines: [1, 2].map((amount) => ({ amount, discount: 30, note: null })) };
  const [warning, ...more] = warningsOf(eventType('T', schema), json);
  assert.match(String(warning), /'T' .* data\.lines\.\*\.discount/);
  assert.deepEqual([more, warningsOf(eventType('T', schema), json, new Date(0))], [[], []]);
});

test('a property that a transform renames is not dropped', () => {
  const renaming = z.object({ e_mail: z.string() }).transform((data) => ({ email: data.e_mail }));
  assert.deepEqual(warningsOf(eventType('T', renaming), { e_mail: 'x' }), []);
  const withDefault = z.object({ vat_rate: z.int().default(25) }).transform((data) => ({ vatRate: data.vat_rate }));
  assert.deepEqual(warningsOf(eventType('T', withDefault), { vat_rate: 25 }), []);
});

test("the warning quotes no record's key", () => {
  const schema = z.object({ people: z.record(z.string(), z.object({})) });
  const warnings = warningsOf(eventType('T', schema), { people: { ada: { age: 1 }, bob: { age: 2 } } });
  assert.deepEqual(
    warnings.map((message) => /data\S*/.exec(message)?.[0]),
    ['data.people.*.age,'],
  );
});
