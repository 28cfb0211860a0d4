import assert from 'node:assert/strict';
import { eventually } from './fake-gateway.mjs';
import { scenario } from './scenario.mjs';

const set = (key, data) => ({ source: 'meter/1', type: 'Set', key, data });

/** Sends the units, restores the log to before all but the first, and resolves with what the log then has. */
async function afterRestore(gateway, open, options, units) {
  const first = await open('a', options);
  for (const unit of units) await first.append(unit);
  await first.drained();
  await eventually('online', () => first.status.state === 'online').then(first.close);
  gateway.restore(units[0].length);

  const codes = new Set();
  const varve = await open('a', { ...options, onError: ({ code }) => codes.add(code) });
  await eventually('it has resent', () => codes.has('LOG_IDENTITY_CHANGED') && varve.status.state === 'online').then(varve.close);
  return { data: gateway.events.map(({ data }) => data), isLost: codes.has('EVENTS_LOST') };
}

const UNITS = [[set('a', 1)], [set('b', 2), set('c', 3)], [set('d', 4)], [set('b', 5)], [set('e', 6), set('f', 7)]];

for (const keep of [[], ['meter/']]) {
  scenario(`a device that keeps [${keep}] resends only whole units, and reports the rest`, async (gateway, open) => {
    assert.deepEqual(await afterRestore(gateway, open, { keep }, UNITS), { data: [1, 4, 5, 6, 7], isLost: true });
  });
}

scenario('a device with the history resends everything in order', async (gateway, open) => {
  const keep = [{ prefix: 'meter/', history: true }];
  assert.deepEqual(await afterRestore(gateway, open, { keep }, UNITS), { data: [1, 2, 3, 4, 5, 6, 7], isLost: false });
});

scenario('an intent that was cut is refused, and retry() sends only the cut events', async (gateway, open) => {
  const varve = await open('a', { keep: [{ prefix: 'meter/', history: true }], whenRejected: 'discard' });
  await varve.append([set('a', 1), set('b', 2)]);
  const { id } = await varve.intend({ type: 'Wanted' });
  await varve.drained();
  gateway.cut(0);

  assert.equal((await varve.verdict(id)).state, 'refused');
  await eventually('they are offered', () => varve.rejected().map(({ problem }) => problem.code).join() === 'CUT_BY_RESTORE,CUT_BY_RESTORE');
  assert.equal(gateway.head, 0);
  await varve.retry().then(varve.drained);
  assert.deepEqual(gateway.events.map(({ data }) => data), [1, 2]);
});

/** Commits the events, cuts all but the first, lets `meanwhile` run, and resolves with the device once it offers them. */
async function afterCut(gateway, open, events, meanwhile = () => {}, count = events.length - 1) {
  const options = { keep: [{ prefix: 'meter/', history: true }] };
  const first = await open('a', options);
  for (const event of events) await first.append([event]);
  await eventually('online', () => first.status.state === 'online' && gateway.head === events.length).then(first.close);
  const backup = gateway.dump();
  gateway.origins = structuredClone(gateway.origins);
  gateway.cut(1);
  meanwhile();
  const varve = await open('a', options);
  await eventually('they are offered', () => varve.status.rejected === count);
  return { varve, backup, offered: () => varve.rejected().map(({ event }) => event.data).join() };
}

scenario('retry() sends the chosen cut events, but not over a value from after the restore', async (gateway, open) => {
  const { varve, offered } = await afterCut(gateway, open, [set('a', 1), set('a', 2), set('b', 3), set('c', 4)], () => gateway.append(set('b', 'newer')));
  await eventually('it is superseded', () => varve.rejected()[1].superseded);
  await varve.retry(varve.rejected().slice(0, 2).map(({ clientSeq }) => clientSeq));
  await assert.rejects(varve.drained(), { code: 'REJECTED' });
  assert.deepEqual([gateway.events.map(({ data }) => data), offered()], [[1, 'newer', 2], '4']);
});

scenario('events that a second restore brings back are no longer offered', async (gateway, open) => {
  const { backup, offered } = await afterCut(gateway, open, [set('a', 1), set('b', 2), set('c', 3)]);
  gateway.load({ ...backup, logIdentity: gateway.logIdentity });
  gateway.cut(2);
  await eventually('only the last is offered', () => offered() === '3');
});

scenario('a cut event that was erased is not offered, but those around it are', async (gateway, open) => {
  const { offered } = await afterCut(gateway, open, [set('a', 1), set('b', 2), set('c', 3), set('d', 4)], () => (gateway.cutVoids = [3]), 2);
  assert.equal(offered(), '2,4');
});

scenario('the erasure of a source takes its cut events', async (gateway, open) => {
  const { offered } = await afterCut(gateway, open, [set('a', 1), set('b', 2), { ...set('c', 3), source: 'meter/2' }]);
  gateway.append({ source: 'meter/1', type: '_varve/ErasureNotice', data: { positions: [1] } });
  await eventually('only the other source is offered', () => offered() === '3');
});

scenario('a discarded event is not reported as lost', async (gateway, open) => {
  const options = { keep: [{ prefix: 'meter/', history: true }] };
  gateway.refuse = ({ key }) => key === 'bad' && { status: 400, code: 'INVALID_ARGUMENT' };
  const first = await open('a', options);
  await first.append([set('a', 1)]).then(first.drained);
  await first.append([set('bad', 2)]);
  await eventually('it is rejected', () => first.status.rejected === 1);
  await first.discard(2).then(first.drained).then(first.close);

  assert.deepEqual(await afterRestore(gateway, open, options, [[set('b', 3)]]), { data: [1, 3], isLost: false });
});

scenario('resent events never count twice', async (gateway, open) => {
  const varve = await open('a', { keep: [{ prefix: 'meter/', history: true }] });
  const sum = varve.source('meter/1', { reduce: (total, { data }) => total + data, initial: 0 });
  await varve.append([set('a', 10)]).then(varve.drained);
  await eventually('the log has it', () => sum.position === 1);
  const totals = new Set();
  sum.onChange(({ state }) => totals.add(state));
  gateway.fault = ({ path }) => path === '/v1/latest' && { delayMs: 200 };
  gateway.restore(0);
  await eventually('it is resent and synced', () => gateway.head === 1 && sum.caughtUp && sum.position === 1);
  assert.deepEqual([sum.state, totals.has(20)], [10, false]);
});

scenario('a resent event has all its fields', async (gateway, open) => {
  const events = [{ ...set('b', { n: [1] }), tags: ['t'], metadata: { m: 1 }, id: 'i', occurred: '2026-01-01T00:00:00Z' }, set('c', new Uint8Array([1]))];
  await afterRestore(gateway, open, { keep: ['meter/'] }, [[set('a', 1)], events]);
  const pushed = gateway.requests.filter(({ path }) => path === '/v1/push').flatMap(({ text }) => JSON.parse(text).events);
  const [before, after] = [pushed.slice(-4, -2), pushed.slice(-2)].map((run) => run.map((event) => ({ ...event, clientSeq: 0 })));
  assert.deepEqual(after, before);
});

scenario('a second restore reports what the buffer before the first has lost', async (gateway, open) => {
  await afterRestore(gateway, open, {}, [[set('a', 1), set('b', 2)], [set('c', 3)]]);
  gateway.restore(0);
  const details = [];
  await open('a', { onError: ({ detail }) => details.push(detail) });
  await eventually('it is reported', () => /numbers 1 to 2 of the earlier buffer/.test(details.join()));
});
