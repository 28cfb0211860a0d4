import test from 'node:test';
import assert from 'node:assert/strict';
import { memoryStore, openVarve } from '../target/varve-local.js';
import { eventually, FakeGateway, FAST } from './fake-gateway.mjs';

/** An event that the log refuses for good holds back no other, and nobody is left without word of it. */

function scenario(name, run) {
  test(name, { timeout: 60_000 }, async () => {
    const gateway = await new FakeGateway().start();
    gateway.refuse = ({ data }) => (data === 'bad' ? { status: 400, code: 'INVALID_ARGUMENT' } : null);
    const opened = [];
    const told = { errors: [], rejected: [] };
    const open = async (options = {}) => {
      const varve = await openVarve({
        gateway: gateway.url, store: memoryStore(), timing: FAST,
        onError: (error) => told.errors.push([error.code, error.clientSeq]),
        onRejected: ({ clientSeq, event, problem }) => told.rejected.push([clientSeq, event.data, problem.code]),
        ...options,
      });
      opened.push(varve);
      return varve;
    };
    try {
      await run(gateway, open, told);
    } finally {
      await Promise.all(opened.map((varve) => varve.close()));
      await gateway.stop();
    }
  });
}

async function append(varve, source, ...all) {
  varve.simulateOffline(true);
  for (const data of all) await varve.source(source).append({ type: 'T', key: 'k', data });
}
const landed = (gateway) => gateway.events.map((event) => [event.clientSeq, event.data]);

scenario('everything else goes on, and the application is told once', async (gateway, open, told) => {
  const varve = await open();
  await append(varve, 's', 1, 'bad', 3);
  await append(varve, 'other', 4);
  varve.simulateOffline(false);
  await assert.rejects(varve.drained(), { code: 'REJECTED', clientSeq: 2 });
  assert.deepEqual(landed(gateway), [[1, 1], [3, 3], [4, 4]]);
  assert.deepEqual(told, { errors: [['REJECTED', 2]], rejected: [[2, 'bad', 'INVALID_ARGUMENT']] });
  assert.equal(varve.status.state, 'rejected');
  await varve.source('s').append({ type: 'T', key: 'k', data: 5 });
  await eventually('the next lands too', () => gateway.head === 4);
  await varve.discard(2);
  await varve.drained();
  await assert.rejects(varve.discard(2), { code: 'NOT_FOUND' });
  assert.equal(told.rejected.length, 1);
});

scenario('a rejected event is shown until there is something newer', async (gateway, open) => {
  const varve = await open();
  const source = varve.source('s');
  await source.append({ type: 'T', key: 'k', data: 1 });
  await source.append({ type: 'T', key: 'k', data: 'bad' });
  await eventually('it is rejected', () => source.state.get('k').rejected);
  await assert.rejects(varve.drained(), { code: 'REJECTED' });
  assert.equal(source.state.get('k').data, 'bad');
  gateway.append({ source: 's', type: 'T', key: 'k', data: 'theirs' });
  await eventually('theirs', () => source.state.get('k').data === 'theirs');
  await append(varve, 's', 'bad', 'mine');
  varve.simulateOffline(false);
  await eventually('mine', () => source.state.get('k').data === 'mine' && source.state.get('k').version > 0);
  assert.equal(varve.rejected().length, 2);
});

scenario('a rejected event stays visible when a later one is echoed before its push is answered', async (gateway, open) => {
  const store = memoryStore();
  const varve = await open({ store });
  const source = varve.source('s');
  const all = varve.source('s', { reduce: (data, event) => [...data, event.data], initial: [] });
  const list = varve.list('s');
  await Promise.all([source.ready, all.ready, list.ready]);
  gateway.fault = ({ text }) => (text.includes('"void":true') ? 'hang-after' : null);
  await Promise.all(['bad', 'good'].map((data) => source.append({ type: 'T', key: data, data })));
  await eventually('the echo', () => [source, all, list].every(({ position }) => position === 1));
  const keys = ({ state }) => [...state.keys()];
  assert.deepEqual([keys(source), all.state, [...list.state.get('s').keys()]], [['bad', 'good'], ['good', 'bad'], ['bad', 'good']]);

  await varve.close();
  const reopened = (await open({ store })).source('s');
  await reopened.ready;
  assert.equal(reopened.state.get('bad').rejected, true);
});

scenario('tried again, it lands behind what went on', async (gateway, open) => {
  const varve = await open();
  await append(varve, 's', 'bad');
  await append(varve, 'other', 2);
  varve.simulateOffline(false);
  await assert.rejects(varve.drained(), { code: 'REJECTED' });
  gateway.refuse = () => null;
  await varve.retry();
  await varve.drained();
  assert.deepEqual(landed(gateway), [[2, 2], [3, 'bad']]);
  assert.deepEqual(varve.rejected(), []);
});

scenario('what is refused while the buffer closes is told all the same', async (gateway, open, told) => {
  gateway.refuse = () => ({ status: 403, code: 'PERMISSION_DENIED' });
  const store = memoryStore();
  const reject = store.reject.bind(store);
  const varve = await open({ store, whenRejected: 'discard' });
  let closing;
  store.reject = async (...those) => {
    closing ??= varve.close();
    await new Promise((resolve) => setTimeout(resolve, 100)); // until it waits for nothing but this
    await reject(...those);
  };
  await append(varve, 's', 1, 2);
  varve.simulateOffline(false);
  await eventually('it closes', () => closing !== undefined);
  await closing;
  assert.deepEqual(told.rejected.map(([clientSeq]) => clientSeq), [1, 2]);
});

scenario('it can be discarded by policy, or by a function that looks at it', async (gateway, open, told) => {
  const careless = await open({ whenRejected: 'discard' });
  await append(careless, 's', 'bad', 2);
  careless.simulateOffline(false);
  await careless.drained();
  assert.deepEqual([landed(gateway), careless.rejected()], [[[2, 2]], []]);
  assert.deepEqual(told, { errors: [['REJECTED', 1]], rejected: [[1, 'bad', 'INVALID_ARGUMENT']] });
  const asked = [];
  const careful = await open({
    whenRejected: async ({ clientSeq, event }) => {
      asked.push(clientSeq);
      if (clientSeq === 2) throw new Error('I do not know');
      return event.source === 'presence' ? 'discard' : 'keep';
    },
  });
  await append(careful, 'presence', 'bad', 'bad');
  await append(careful, 's', 'bad');
  careful.simulateOffline(false);
  await eventually('all are decided', () => asked.length === 3 && careful.status.pending === 0 && careful.rejected().length === 2);
  assert.deepEqual(careful.rejected().map(({ clientSeq }) => clientSeq), [2, 3]);
  await assert.rejects(open({ whenRejected: 'ignore' }), { field: 'whenRejected' });
});

scenario('a right that was taken away costs one push, not one for each event', async (gateway, open, told) => {
  gateway.refuse = ({ source }) => (source === 'closed' ? { status: 403, code: 'PERMISSION_DENIED' } : null);
  const varve = await open();
  await append(varve, 'closed', ...Array.from({ length: 200 }, (_, n) => n));
  await append(varve, 'open', 'last');
  varve.simulateOffline(false);
  await eventually('the other source goes on', () => gateway.head === 1);
  assert.equal(told.rejected.length, 200);
  assert.ok(gateway.requests.filter(({ path }) => path === '/v1/push').length < 10);
});

scenario('what had landed before it was refused counts as landed', async (gateway, open) => {
  const varve = await open();
  gateway.fault = ({ path }) => (path === '/v1/push' ? 'cut-after' : null);
  await varve.source('s').append({ type: 'T', key: 'k', data: 1 });
  await eventually('it is in the log', () => gateway.head === 1);
  const denied = { status: 403, headers: { 'content-type': 'application/problem+json' }, body: '{"code":"PERMISSION_DENIED","detail":"no more","clientSeq":1}' };
  gateway.fault = ({ path }) => (path === '/v1/push' ? denied : null);
  await varve.drained();
  assert.deepEqual(varve.rejected(), []);
});
