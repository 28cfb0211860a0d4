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
