import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { MemoryBackend } from '../src/store/memory-store.js';
import { customStore, memoryStore, VarveError } from '../target/varve-local.js';
import { eventually } from './fake-gateway.mjs';
import { OFFLINE, scenario } from './scenario.mjs';

const set = (source, data, key = 'k') => ({ source, type: 'Set', key, data });
const committed = (gateway) => gateway.events.map(({ data }) => data);

scenario('an append shows synchronously, and disappears if it cannot be stored', async (gateway, open) => {
  const store = memoryStore();
  const varve = await open('a', { store, ...OFFLINE });
  const [list, seen] = [varve.list('job/'), []];
  list.onChange(({ state }) => seen.push(state.size), { immediate: true });
  store.append = () => Promise.reject(new Error('full'));
  const appended = varve.append([set('job/1', 1), set('job/2', 2)]);
  assert.deepEqual(seen, [2]);
  await assert.rejects(appended, { code: 'STORE_FAILED' });
  assert.deepEqual([list.state.size, list.pending], [0, 0]);
});

scenario('no push splits a unit, however it shrinks', async (gateway, open) => {
  gateway.fault = ({ text }) => text.length > 3000 && { status: 413 };
  const varve = await open('a');
  const unit = (data) => varve.append(Array.from({ length: 7 }, (_, n) => set(`s${n}`, data)));
  await Promise.all(Array.from({ length: 80 }, (_, n) => unit(n === 40 ? 'x'.repeat(1000) : n)));
  await assert.rejects(varve.drained(), { code: 'REJECTED' });
  assert.deepEqual([gateway.head, varve.rejected().length], [79 * 7, 7]);
  assert.ok(gateway.requests.filter(({ path }) => path === '/v1/push').every(({ text }) => JSON.parse(text).events.length % 7 === 0));
  for (const { clientSeq } of varve.rejected()) await varve.discard(clientSeq);
  await varve.drained();
});

scenario('an invalid or oversized unit stores nothing', async (gateway, open) => {
  const varve = await open('a');
  for (const events of [[], set('s', 1), Array(501).fill(set('s', 1))]) await assert.rejects(varve.append(events), { field: 'events' });
  await assert.rejects(varve.append([set('s', 1), { type: 'T' }]), { field: 'events[1].source' });
  for (const data of ['x'.repeat(600_000), new Blob(['x'.repeat(600_000)])]) await assert.rejects(varve.append([set('s', data), set('t', data)]), { code: 'PAYLOAD_TOO_LARGE' });
  assert.equal((await varve.append([set('s', 1)]))[0].clientSeq, 1);
});

scenario('a unit that a released tab began to reject is rejected whole, and can be retried', async (gateway, open) => {
  const store = memoryStore();
  const first = await open('a', { store, ...OFFLINE });
  await first.append([set('s', 1), set('t', 2)]);
  await store.reject(first.bufferId, 1, { code: 'INVALID_ARGUMENT' });
  await first.close();
  const second = await open('a', { store });
  await assert.rejects(second.drained(), { code: 'REJECTED' });
  assert.deepEqual(committed(gateway), []);
  await second.retry();
  await second.drained();
  assert.deepEqual(committed(gateway), [1, 2]);
});

for (const [by, supersede] of Object.entries({
  'an own event': (gateway, varve) => varve.append([set('s', 'new')]),
  'an own tombstone': (gateway, varve) => varve.append([{ ...set('s', 'new'), tombstone: true }]),
  "another device's event": (gateway, varve) => gateway.append(set('s', 'new')) && varve.source('s'),
})) {
  scenario(`retry discards a rejected event that ${by} superseded before a restart`, async (gateway, open) => {
    gateway.refuse = () => ({ status: 403, code: 'PERMISSION_DENIED' });
    const first = await open('a');
    for (const unit of [[set('s', 'old')], [set('s', 'unrelated', 'other')], [set('s', 'copy'), set('t', 'deletion')]]) await first.append(unit);
    await assert.rejects(first.drained());
    gateway.refuse = () => null;
    await supersede(gateway, first);
    await eventually('it is superseded', () => first.rejected()[0].superseded);
    await first.close();
    const second = await open('a');
    await second.retry();
    await assert.rejects(second.drained());
    assert.deepEqual([committed(gateway), second.rejected().map(({ event }) => event.data)], [['new', 'unrelated'], ['copy', 'deletion']]);
  });
}

scenario('a unit waits for the intent that may share one of its sources', async (gateway, open) => {
  gateway.granted = ['old/'];
  const varve = await open('a');
  await Promise.all([varve.intend({ type: 'Create' }), varve.append([set('old/1', 1), set('new/1', 2)])]);
  await eventually('it waits', () => varve.status.error?.code === 'UNAVAILABLE');
  gateway.setShares('new/');
  gateway.decide(gateway.undecided[0], []);
  await varve.drained();
  assert.deepEqual(committed(gateway).slice(-2), [1, 2]);
});

scenario('a denial does not reject the events behind an intent, which may share their source', async (gateway, open) => {
  gateway.granted = ['own'];
  const varve = await open('a');
  await Promise.all([varve.append([set('p/1', 'early')]), varve.intend({ type: 'Join' }), varve.append([set('own', 1), set('p/1', 2)])]);
  await eventually('the intent commits', () => gateway.undecided.length === 1);
  gateway.setShares('p/');
  gateway.decide(gateway.undecided[0], []);
  await eventually('all are sent', () => varve.status.pending === 0);
  assert.deepEqual([committed(gateway).slice(-2), varve.rejected().map(({ event }) => event.data)], [[1, 2], ['early']]);
});

scenario("a withdrawn project's sources are rejected together", async (gateway, open) => {
  gateway.granted = ['own'];
  const varve = await open('a');
  await Promise.all(Array.from({ length: 201 }, (_, n) => varve.append([set(n < 200 ? `gone/${n}` : 'own', n)])));
  await assert.rejects(varve.drained(), { code: 'REJECTED' });
  assert.deepEqual([committed(gateway), gateway.requests.filter(({ path }) => path === '/v1/push').length], [[200], 2]);
});

for (const [why, problem] of Object.entries({
  source: { status: 403, code: 'PERMISSION_DENIED' },
  type: { status: 403, code: 'PERMISSION_DENIED', more: { field: 'events[0].type' } },
  data: { status: 400, code: 'INVALID_ARGUMENT', listsOthers: true },
})) {
  scenario(`a backlog that is rejected for its ${why} takes few requests, and one discard`, async (gateway, open) => {
    const varve = await open('a');
    gateway.refuse = ({ source }) => source === 'note' && problem;
    // Failed pushes shrink the next ones.
    let failures = 5;
    gateway.fault = ({ path }) => path === '/v1/push' && failures-- > 0 && 'cut-before';
    await Promise.all(Array.from({ length: 1501 }, (_, n) => varve.append([n < 1500 ? set('note', 'x'.repeat(n)) : set('other', 1)])));
    await assert.rejects(varve.drained(), { code: 'REJECTED' });
    assert.deepEqual([committed(gateway), varve.rejected().length], [[1], 1500]);
    assert.ok(gateway.requests.length < 70, `${gateway.requests.length} requests`);

    await assert.rejects(varve.discard(varve.rejected()), { field: 'clientSeq' });
    await varve.discard(varve.rejected().map(({ clientSeq }) => clientSeq));
    await varve.drained();
  });
}

scenario('an undecided whenRejected does not hold up signOut', async (gateway, open) => {
  gateway.granted = [];
  const varve = await open('a', { whenRejected: () => new Promise(() => {}) });
  await varve.append([set('s', 1)]);
  await eventually('it is rejected', () => varve.status.rejected === 1);
  await varve.signOut({ discardUnsent: true });
  assert.equal(gateway.tokens.size, 0);
});

/** A store that accepts only deletions while `isFull` holds for its tables. */
function storeWithQuota(isFull) {
  const backend = new MemoryBackend();
  backend.commit = async (writes) => {
    if (isFull((name) => backend.table(name).records.size) && writes.some((write) => write.length > 3)) throw new VarveError('QUOTA_EXCEEDED', 'full');
  };
  return customStore(() => backend);
}

scenario('a full store opens, and sending frees it', async (gateway, open) => {
  let isFull = false;
  const options = { store: storeWithQuota(() => isFull), token: () => `e30.${btoa('{"sub":"user"}')}.x` };
  const first = await open('a', options);
  await eventually('online', () => first.status.state === 'online');
  first.simulateOffline(true);
  await Promise.all([first.append([set('s', 1)]), first.intend({ type: 'T', data: 2 })]);
  isFull = true;
  await assert.rejects(first.append([set('s', 3)]), { code: 'QUOTA_EXCEEDED' });
  await first.close();
  const second = await open('a', options);
  await second.drained();
  assert.deepEqual([committed(gateway), (await options.store.load()).entries], [[1, 2], []]);
  assert.match(second.status.error.detail, /dropped sent events/);
});

scenario('online, the replica makes space for an append', async (gateway, open) => {
  gateway.append(set('kept/1', 1));
  const varve = await open('a', { keep: ['kept/'], store: storeWithQuota((size) => size('rows') + size('entries') > 1) });
  await eventually('online', () => varve.status.state === 'online');
  await varve.append([set('s', 2)]);
  await varve.drained();
  assert.deepEqual([committed(gateway), varve.status.error.code], [[1, 2], 'QUOTA_EXCEEDED']);
});

scenario('uploading reads each buffered event a few times', async (gateway, open) => {
  const backend = new MemoryBackend();
  let read = 0;
  const counted = (method) => (...args) => method(...args).then((result) => ((read += JSON.stringify(result ?? '').length), result));
  const store = customStore(() => ({ close() {}, transaction: (mode, work) => backend.transaction(mode, (tx) => work({ ...tx, get: counted(tx.get), scan: counted(tx.scan) })) }));
  const varve = await open('a', { store });
  varve.simulateOffline(true);
  for (let n = 0; n < 400; n++) {
    await varve.append([set('photos', 'x'.repeat(50_000), `k${n}`)]);
    await setImmediate(); // a client whose timers starve assumes that it has slept, and rereads its buffer
  }
  varve.simulateOffline(false);
  await varve.drained();
  await varve.close();
  assert.ok(read < 4 * 20e6, `read ${read} characters to upload 20 million`);
});
