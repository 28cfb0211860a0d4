// Intents of a real device, decided here: node real-intents.js TARGETS GATEWAY VARVE_LOCAL
// It needs the nodes and the gateway of "varve demo".
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { type Intent, type IntentCommand, Rejection, VarveClient } from '../src/index.js';

/** As much of varve-local.js as is used here. */
interface Device {
  clientId: string;
  intend(intent: { type: string; data?: unknown; buildsOn?: string }): Promise<{ id: string }>;
  verdict(id: string): Promise<{ state: string; reason?: string; details?: unknown; positions?: number[] }>;
  drained(): Promise<void>;
  close(): Promise<void>;
}

const [targets = '', gateway, module = ''] = process.argv.slice(2);
const local = (await import(module)) as { openVarve(options: object): Promise<Device>; memoryStore(): unknown };
const client = new VarveClient({ targets, timeoutMs: 60_000 });
after(() => client.close());

async function openDevice(log: string): Promise<Device> {
  await client.logs.create(log);
  const device = await local.openVarve({ gateway, log, store: local.memoryStore() });
  after(() => device.close());
  return device;
}

async function decideAll(log: string, deciders: Record<string, IntentCommand>, ...devices: Device[]): Promise<void> {
  await Promise.all(devices.map((device) => device.drained()));
  await client.intents.decide({ name: 'g', log }, deciders, { untilIdle: true, concurrency: 4 });
}

test('of many who want one thing one gets it, and a rewound group decides nothing again', async () => {
  const devices = await Promise.all([1, 2, 3, 4].map(() => openDevice('my-race')));
  const asked: Intent[] = [];
  const Claim: IntentCommand = async (intent, decision) => {
    asked.push(intent);
    if ((await decision.version('job')) > 0n) throw new Rejection('Taken', { job: intent.data });
    return { source: 'job', type: 'Claimed' };
  };
  const wishes = await Promise.all(devices.map((device) => device.intend({ type: 'Claim', data: 7 })));

  await decideAll('my-race', { Claim }, ...devices);
  await client.groups.rewind({ name: 'g', log: 'my-race' }, 'first');
  await decideAll('my-race', { Claim });

  const verdicts = await Promise.all(devices.map((device, n) => device.verdict(wishes[n]?.id ?? '')));
  assert.deepEqual(verdicts.map(({ state, reason, details }) => JSON.stringify([state, reason, details])).sort(), [
    '["accepted",null,null]',
    ...Array<string>(3).fill('["refused","Taken",{"job":7}]'),
  ]);
  assert.equal(await client.log('my-race').head(), 9n);
  assert.deepEqual(new Set(asked.map((intent) => intent.client)), new Set(devices.map((device) => device.clientId)));
  assert.deepEqual(asked[0]?.rights, { read: ['*'], append: ['*'] });
});

test('what builds on a refusal, or is no JSON, is refused unasked', async () => {
  const device = await openDevice('my-chain');
  const no = await device.intend({ type: 'No', data: {} });
  const onNo = await device.intend({ type: 'Yes', data: {}, buildsOn: no.id });
  const bytes = await device.intend({ type: 'Yes', data: Uint8Array.of(255) });
  const yes = await device.intend({ type: 'Yes', data: {} });
  const onYes = await device.intend({ type: 'Yes', data: {}, buildsOn: yes.id });

  await decideAll('my-chain', { Yes: () => [], No: () => Promise.reject(new Rejection('no')) }, device);

  const verdicts = await Promise.all([no, onNo, bytes, yes, onYes].map(({ id }) => device.verdict(id)));
  assert.deepEqual(
    verdicts.map(({ state, reason }) => reason ?? state),
    ['no', 'builds on an intent that was not accepted', 'its data cannot be read as Yes', 'accepted', 'accepted'],
  );
});

test("an append that breaks the theatres' schema is told where", async () => {
  const wish = { source: 'seats', type: 'SeatWanted', json: { seat: 'A1' } };

  await assert.rejects(client.log('theatre-orchard').append(wish), {
    violation: { pointer: '/name', rule: 'required', detail: "required property 'name' not found" },
  });
});

test('a decider that fails, or is missing, parks its device only', async () => {
  const types = ['Broken', 'toString', 'Fine'];
  const devices = await Promise.all(types.map(() => openDevice('my-parking')));
  const group = { name: 'g', log: 'my-parking' };
  await client.groups.create(group, { filter: { sourcePrefixes: ['_varve/intents/'] }, attempts: 1 });
  const wishes = await Promise.all(devices.map((device, n) => device.intend({ type: types[n] ?? '', data: {} })));

  await decideAll('my-parking', { Fine: () => [], Broken: () => Promise.reject(new Error('it broke')) }, ...devices);

  assert.equal((await devices[2]?.verdict(wishes[2]?.id ?? ''))?.state, 'accepted');
  assert.deepEqual((await client.groups.describe(group)).parked.map(({ error }) => error).sort(), [
    'it broke',
    'no handler takes intents of the type toString',
  ]);
});
