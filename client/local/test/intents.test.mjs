import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { LIMITS } from '../src/limits.js';
import { memoryStore } from '../target/varve-local.js';
import { eventually, seeded } from './fake-gateway.mjs';
import { journalIn, OFFLINE, scenario } from './scenario.mjs';

const take = (seat, more) => ({ type: 'Take', data: { seat }, source: 'hall', key: seat, ...more });
const taken = (seat) => ({ source: 'hall', type: 'Taken', key: seat, data: { seat } });
const types = (source) => [...source.state].map(([key, event]) => `${key}:${event.type}`).join();
const LOGGED = { reduce: (seen, event) => [...seen, `${event.data.seat}:${event.type}`], initial: [], cacheAs: 'logged' };
const asked = (gateway) => gateway.requests.filter(({ path }) => path.startsWith('/v1/intents/')).length;

/** All different states that a source's listener gets. */
function history(source, text) {
  const states = [];
  source.onChange(() => states.at(-1) === text(source) || states.push(text(source)));
  return states;
}

/** Lands intents, and closes the client. */
async function landAndClose(open, ...wishes) {
  const varve = await open('a');
  const intents = await Promise.all(wishes.map((wish) => varve.intend(wish)));
  await varve.drained();
  await eventually('online', () => varve.status.state === 'online');
  await varve.close();
  return intents;
}

scenario('an accepted intent shows at once, and its events replace it in one step', async (gateway, open) => {
  const varve = await open('a', { store: memoryStore() });
  const [hall, logged] = [varve.source('hall'), varve.source('hall', LOGGED)];
  const lists = [];
  varve.onIntents((intents) => lists.push(intents.map(({ state }) => state).join()));
  const intent = await varve.intend(take('A1', { metadata: { by: 'Ann' } }));
  await Promise.all([hall.ready, logged.ready]);
  assert.deepEqual([intent.state, intent.data, intent.pendingMs >= 0], ['pending', { seat: 'A1' }, true]);
  assert.deepEqual([hall.state.get('A1').pending, hall.state.get('A1').intent, logged.state], [true, intent.id, ['A1:Take']]);
  const states = history(logged, ({ state }) => state.join());

  await varve.drained();
  const [{ source, id, key, metadata }] = gateway.undecided;
  assert.deepEqual([source, id, key, metadata], [`_varve/intents/${varve.clientId}`, intent.id, undefined, { by: 'Ann' }]);
  gateway.decide(gateway.undecided[0], [taken('A1'), taken('A2')]);
  const decided = await varve.verdict(intent.id);
  assert.deepEqual([decided.state, decided.positions, decided.pendingMs], ['accepted', [2, 3], undefined]);
  await eventually('the events show', () => types(hall) === 'A1:Taken,A2:Taken' && states.at(-1) === 'A1:Taken,A2:Taken');
  assert.deepEqual(states.filter((state) => state !== 'A1:Take'), ['A1:Taken,A2:Taken']);
  assert.deepEqual(lists, ['pending', 'accepted']);
  assert.equal(asked(gateway), 0);
});

scenario('events of one decision that come in two pieces show together', async (gateway, open) => {
  const varve = await open('a');
  const hall = varve.source('hall');
  const { id } = await varve.intend(take('A2'));
  await eventually('both are followed', () => varve.status.state === 'online' && [...gateway.streams].some(({ sources }) => sources.size === 2));
  const states = history(hall, types);
  const [stream] = [...gateway.streams].slice(-1);
  const pieces = [];
  const write = stream.response.write.bind(stream.response);
  stream.response.write = (text) => pieces.push(text);
  gateway.decide(gateway.undecided[0], [taken('A1'), taken('A2')]);
  for (const piece of pieces) {
    write(piece);
    await (await fetch(`${gateway.url}/v1/identity`)).json(); // a round trip, in which the piece arrives
  }
  await varve.verdict(id);
  await eventually('the events show', () => states.at(-1) === 'A1:Taken,A2:Taken');
  assert.deepEqual(states.filter((state) => state !== 'A2:Take'), ['A1:Taken,A2:Taken']);
});

scenario('a page that is newer than its snapshot does not show the events beside the intent', async (gateway, open) => {
  const varve = await open('a');
  await varve.intend(take('any'));
  await varve.drained();
  gateway.fault = ({ path }) => {
    if (path !== '/v1/latest') return null;
    gateway.decide(gateway.undecided[0], [taken('A1')]);
    return { status: 200, body: JSON.stringify({ logIdentity: gateway.logIdentity, asOf: 1, events: [gateway.events[1]], more: false }) };
  };
  const states = history(varve.source('hall'), types);
  await eventually('the event shows', () => states.at(-1) === 'A1:Taken');
  assert.deepEqual(states.filter((state) => state !== 'any:Take'), ['A1:Taken']);
});

scenario('a refusal takes back the intent and those that build on it, also when it is forgotten', async (gateway, open) => {
  const varve = await open('a');
  const hall = varve.source('hall');
  const first = await varve.intend(take('A1'));
  const second = await varve.intend(take('A2', { buildsOn: first }));
  await varve.intend(take('A3', { buildsOn: second.id }));
  await varve.intend(take('B1'));
  await varve.drained();
  assert.equal(gateway.undecided[1].metadata.buildsOn, first.id);
  await assert.rejects(varve.forget(first.id), { code: 'INVALID_ARGUMENT', field: 'id' });

  gateway.decide(gateway.undecided[0], { reason: 'taken', details: { by: 'Bo' } });
  const { state, reason, details } = await varve.verdict(first.id);
  assert.deepEqual([state, reason, details, types(hall)], ['refused', 'taken', { by: 'Bo' }, 'B1:Take']);
  await varve.forget(first.id);
  await assert.rejects(varve.verdict(first.id), { code: 'NOT_FOUND' });
  const waiting = assert.rejects(varve.verdict(second.id), { code: 'CLOSED' });
  await varve.close();
  await waiting;

  const again = await open('a', OFFLINE);
  const shown = again.source('hall');
  await shown.ready;
  assert.deepEqual([again.intents().map(({ key }) => key), types(shown)], [['A2', 'A3', 'B1'], 'B1:Take']);
});

scenario('an intent whose push is refused has the problem, and is no rejected event', async (gateway, open) => {
  gateway.refuse = ({ data }) => data.seat === 'Z9' && { status: 422, code: 'SCHEMA_VIOLATION', more: { pointer: '/seat', rule: 'enum' } };
  const varve = await open('a');
  const hall = varve.source('hall');
  const [bad] = await Promise.all([varve.intend(take('Z9')), varve.intend(take('A1'))]);
  const { state, problem } = await varve.verdict(bad.id);
  await varve.drained();
  await hall.ready;
  assert.deepEqual([state, problem.code, problem.pointer, problem.rule], ['refused', 'SCHEMA_VIOLATION', '/seat', 'enum']);
  assert.deepEqual([varve.rejected(), types(hall), gateway.undecided.length], [[], 'A1:Take', 1]);
});

for (const [late, isLate, expected] of [
  ['the verdict', (source) => source !== 'hall', 'A1:Taken'],
  ['the source', (source) => source === 'hall', 'A1:Take'],
]) {
  scenario(`after a reload the intent or its event shows, not both, if ${late} was late`, async (gateway, open) => {
    const first = await open('a');
    const before = first.source('hall', LOGGED);
    const { id } = await first.intend(take('A1'));
    await first.drained();
    await eventually('the source is read', () => before.caughtUp);
    await first.close();
    gateway.decide(gateway.undecided[0], [taken('A1')]);

    gateway.fault = ({ path, parameters }) => (path === '/v1/stream' || (path === '/v1/events' && isLate(parameters.source)) ? 'cut-before' : null);
    const second = await open('a');
    const between = second.source('hall', LOGGED);
    await eventually('one has come', () => between.caughtUp || second.intents()[0].state === 'accepted');
    await between.ready;
    if (!between.caughtUp) await second.forget(id);
    assert.deepEqual(between.state, [expected]);
    await second.close();

    const after = (await open('a', OFFLINE)).source('hall', LOGGED);
    await after.ready;
    assert.deepEqual(after.state, [expected]);
  });
}

scenario('a device whose verdict has expired asks once, and does not know the outcome', async (gateway, open) => {
  const [gone, waiting] = await landAndClose(open, take('A1'), take('A2'));
  gateway.expire(gateway.decide(gateway.undecided[0], [taken('A1')]));

  const varve = await open('a');
  const hall = varve.source('hall');
  assert.equal((await varve.verdict(gone.id)).state, 'unknown');
  await eventually('both were asked for', () => asked(gateway) === 2 && types(hall) === 'A1:Taken,A2:Take');
  gateway.decide(gateway.undecided[0], []);
  assert.deepEqual((await varve.verdict(waiting.id)).positions, []);
  assert.deepEqual([types(hall), asked(gateway)], ['A1:Taken', 2]);
});

scenario('the data of an erased intent leaves the device', async (gateway, open, root) => {
  const [early, late] = await landAndClose(open, take('secret-1'), take('secret-2'), take('stays'));
  const verdict = gateway.decide(gateway.undecided[1], { reason: 'secret-3' });
  gateway.erase(1);
  gateway.decide(gateway.undecided[0], { reason: 'erased' });

  const varve = await open('a');
  const { state, data, key } = await varve.verdict(early.id);
  assert.deepEqual([state, data, key, (await varve.verdict(late.id)).reason], ['refused', undefined, undefined, 'secret-3']);
  gateway.erase(verdict);
  await eventually('only the third is in the journal', () => /^(?!.*secret).*stays/s.test(journalIn(join(root, 'a'))));
  assert.deepEqual(varve.intents().map((intent) => intent.data), [undefined, undefined, { seat: 'stays' }]);
});

scenario('an intent that a restore has lost is refused, and one that it has kept is decided', async (gateway, open) => {
  const [kept, lost] = await landAndClose(open, take('A1'), take('A2'));
  gateway.restore(1);
  const varve = await open('a');
  assert.equal((await varve.verdict(lost.id)).problem.code, 'EVENTS_LOST');
  gateway.decide(gateway.undecided[0], [taken('A1')]);
  assert.equal((await varve.verdict(kept.id)).state, 'accepted');
});

scenario('an intent that lands twice keeps its first verdict', async (gateway, open) => {
  gateway.fault = ({ path }) => (path === '/v1/push' ? 'cut-before' : null);
  const varve = await open('a');
  const { id } = await varve.intend(take('A1'));
  gateway.append({ source: `_varve/intents/${varve.clientId}`, type: 'Take', id });
  gateway.decide(gateway.undecided[0], []);
  await varve.verdict(id);
  gateway.fault = () => null;
  const next = await varve.intend(take('A2'));
  await varve.drained();
  gateway.decide({ ...gateway.undecided[0], id: undefined }, { reason: 'repeated' });
  gateway.decide(gateway.undecided[0], []);
  await varve.verdict(next.id);
  assert.deepEqual([varve.intents()[0].state, varve.intents()[0].data], ['accepted', { seat: 'A1' }]);
});

scenario('only the newest decided intents are kept', async (gateway, open) => {
  const varve = await open('a', { store: memoryStore() });
  const intents = await Promise.all(Array.from({ length: 1003 }, (_, n) => varve.intend({ type: 'Count', data: n })));
  await varve.drained();
  for (const intent of gateway.undecided.slice(1)) gateway.decide(intent, []);
  await varve.verdict(intents.at(-1).id);
  assert.deepEqual([varve.intents().length, varve.intents().slice(0, 2).map(({ data }) => data)], [1001, [0, 3]]);
});

scenario('a client that never intends does not ask for verdicts, and bad intents are refused by name', async (gateway, open) => {
  const varve = await open('a');
  for (const [field, wish] of [
    ['type', {}], ['tags', { type: 'T', tags: [] }], ['key', { type: 'T', key: 'k' }], ['source', { type: 'T', source: '' }],
    ['buildsOn', { type: 'T', buildsOn: 'a b' }], ['metadata', { type: 'T', metadata: [] }], ['data.n', { type: 'T', data: { n: NaN } }],
    ['metadata._varve', { type: 'T', metadata: { _varve: 1 } }],
  ]) {
    await assert.rejects(varve.intend(wish), { code: 'INVALID_ARGUMENT', field });
  }
  await varve.source('hall').append({ type: 'T' });
  await eventually('online', () => varve.status.state === 'online' && gateway.streams.size === 1);
  assert.doesNotMatch(JSON.stringify(gateway.requests), /_varve/);
});

for (const seed of [1, 2, 3]) {
  scenario(`under faults and reloads each wish shows exactly once until it is refused, seed ${seed}`, async (gateway, open) => {
    const random = seeded(seed);
    gateway.pageEvents = 3;
    gateway.fault = () => (random() < 0.15 ? ['cut-before', 'cut-after', 'twice'][Math.floor(random() * 3)] : null);
    const isGranted = (seat) => Number(seat) % 3 > 0;
    const wished = [];
    const wrong = [];
    let varve;
    let hall;
    const check = () => {
      const refused = varve.intents().filter(({ state }) => state === 'refused').map(({ key }) => key);
      for (const seat of wished) {
        const times = hall.state.filter((shown) => shown.startsWith(`${seat}:`)).length;
        if (times !== (refused.includes(seat) ? 0 : 1)) wrong.push(`${seat} shows ${times} times in ${hall.state}`);
      }
    };
    const reload = async () => {
      await varve?.close();
      varve = await open('a');
      hall = varve.source('hall', LOGGED);
      await hall.ready;
      check();
      hall.onChange(check);
    };
    const decide = (intent) => gateway.decide(intent, isGranted(intent.data.seat) ? [taken(intent.data.seat)] : { reason: 'no' });
    await reload();
    for (let n = 0; n < 40; n++) {
      wished.push((await varve.intend(take(String(n)))).key);
      if (random() < 0.3) await varve.drained();
      if (random() < 0.6) gateway.undecided.slice(0, 3).forEach(decide);
      if (random() < 0.2) await varve.verdict(gateway.events.findLast(({ type }) => type.startsWith('Intent'))?.key).catch(() => {});
      if (random() < 0.1) gateway.cutStreams();
      if (random() < 0.15) await reload();
    }
    await varve.drained();
    gateway.undecided.forEach(decide);
    const decided = await Promise.all(varve.intents().map(({ id }) => varve.verdict(id)));
    assert.deepEqual(decided.map(({ state }) => state), wished.map((seat) => (isGranted(seat) ? 'accepted' : 'refused')));
    await eventually('all is real', () => hall.state.join() === wished.filter(isGranted).map((seat) => `${seat}:Taken`).join());
    assert.deepEqual(wrong, []);
  });
}

scenario('a process that only waits for a verdict keeps running', async (gateway) => {
  const module = new URL('../target/varve-local.js', import.meta.url);
  // The stream opens after a delay. A longer one lets all other work end first, on a slow machine too.
  const program = `
    import { memoryStore, openVarve } from '${module}';
    const later = setTimeout;
    globalThis.setTimeout = (run, ms, ...rest) => later(run, ms === ${LIMITS.restreamMs} ? 1000 : ms, ...rest);
    const varve = await openVarve({ gateway: '${gateway.url}', store: memoryStore() });
    console.log((await varve.verdict((await varve.intend({ type: 'Take' })).id)).state);
    await varve.close();`;
  const [{ stdout }] = await Promise.all([
    promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]),
    eventually('the stream opens', () => gateway.undecided.length > 0 && gateway.streams.size > 0).then(() => gateway.decide(gateway.undecided[0], [])),
  ]);
  assert.equal(stdout, 'accepted\n');
});
