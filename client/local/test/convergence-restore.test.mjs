// Devices write at random, the log is restored, and they reconnect in any order. The oracle knows what each user saw before.
import assert from 'node:assert/strict';
import test, { describe } from 'node:test';
import { eventually, FakeGateway, FAST, seeded } from './fake-gateway.mjs';
import { libraryWith } from './scenario.mjs';

const SOURCE = 'shop/tea';
const LIST = { reduce: (events, { data }) => [...events, data], initial: [] };

/** How a device sees the source, which decides what it still holds of its own events. */
const KINDS = {
  history: { keep: [{ prefix: 'shop/', history: true }], reducer: LIST },
  rows: { keep: ['shop/'] },
  reducer: { reducer: LIST },
  cachedReducer: { reducer: { ...LIST, cacheAs: 'list' } },
};

const dataOf = (events) => events.map(({ data }) => data);
const stateOf = (events) => new Map([...new Map(events.map((event) => [event.key, event]))].filter(([key, { tombstone }]) => key && !tombstone).map(([key, { data }]) => [key, data]));

async function run({ openVarve, memoryStore }, seed) {
  const random = seeded(seed);
  const pick = (items) => items[Math.floor(random() * items.length)];
  const gateway = await new FakeGateway().start();
  // Where every device has a history and every unit one event, nothing that users saw need be lost.
  const isLossless = seed % 4 === 0;
  const devices = [0, 1, 2].map(() => ({ kind: isLossless ? 'history' : pick(Object.keys(KINDS)), store: memoryStore(), codes: new Set(), seenTo: 0, unsent: [] }));
  const open = async (device, isOnline) => {
    const { keep, reducer } = KINDS[device.kind];
    const send = isOnline ? fetch : () => Promise.reject(new Error('offline'));
    const options = { keep, store: device.store, fetch: send, whenRejected: isLossless ? 'keep' : pick(['keep', 'discard']) };
    device.varve = await openVarve({ ...options, gateway: gateway.url, timing: FAST, onError: ({ code }) => device.codes.add(code), onRejected: ({ event }) => device.reported?.push(event.data) });
    device.view = device.varve.source(SOURCE, reducer);
  };
  const sync = async (device) => {
    const { varve, view } = device;
    await eventually('it syncs', async () => varve.logIdentity === gateway.logIdentity && varve.bufferId === (await device.store.buffer()).bufferId && varve.status.pending === 0 && view.caughtUp && view.position === gateway.head);
    await varve.drained().catch(() => {});
    await eventually('it has the head', () => view.position === gateway.head);
    device.seenTo = gateway.head;
  };
  /** By data, the device that wrote an event, and its unit. */
  const written = new Map();
  const write = async (device) => {
    const unit = Array.from({ length: isLossless ? 1 : pick([1, 1, 2]) }, (_, i) => {
      const key = pick(['a', 'b', 'c', undefined]);
      return { source: SOURCE, type: 'T', key, tombstone: key !== undefined && random() < 0.25, data: written.size + i, metadata: { name: 'Ada' } };
    });
    for (const { data } of unit) written.set(data, { device, unit: dataOf(unit) });
    await device.varve.append(unit);
    return dataOf(unit);
  };

  try {
    const points = [0];
    for (let step = 0; step < 14; step++) {
      const device = pick(devices);
      await open(device, true);
      if (random() < 0.8) await write(device);
      await sync(device).then(device.varve.close);
      points.push(gateway.head);
    }
    // No backup has these erasures, so only the devices that sync them can keep them.
    const erased = new Set(gateway.events.filter(() => seed % 3 !== 0 && random() < 0.4).map(({ position }) => position));
    for (const position of erased) gateway.eraseName(position, 'metadata');
    for (const device of devices) {
      const syncs = isLossless || (erased.size > 0 && random() < 0.6);
      await open(device, syncs);
      if (syncs) await sync(device);
      else if (random() < 0.5) device.unsent = await write(device);
      await device.varve.close();
    }

    const before = gateway.events;
    const [point, backedUp] = [pick(points.slice(0, 8)), pick(points)].sort((a, b) => a - b);
    const isCut = seed % 4 === 1;
    if (isCut) gateway.cut(point, backedUp);
    else gateway.restore(point);
    const lost = before.slice(point).filter(({ type }) => type === 'T');

    for (const device of devices.toSorted(() => random() - 0.5)) {
      const own = lost.filter(({ data }) => written.get(data).device === device);
      const overwritten = own.filter(({ key, position }) => key && before.slice(position, device.seenTo).some((later) => later.key === key && written.get(later.data).device !== device));
      const [from, hasNotices] = [gateway.head, device.seenTo === before.length];
      device.reported = [];
      await open(device, true);
      await eventually('it notices', () => device.codes.has('LOG_IDENTITY_CHANGED') || device.seenTo === 0);
      await sync(device);
      const resent = dataOf(gateway.events.slice(from)).filter((data) => !device.unsent.includes(data));

      assert.deepEqual(dataOf(gateway.events.slice(from + resent.length)), device.unsent, 'unsent events are sent');
      assert.deepEqual(resent, dataOf(own).filter((data) => resent.includes(data)), 'only lost events are resent, once and in order');
      for (const data of resent) assert.ok(written.get(data).unit.every((member) => resent.includes(member)), 'units stay whole');
      assert.deepEqual(dataOf(overwritten).filter((data) => resent.includes(data)), [], 'an overwritten event is resent');
      for (const { data, position } of own.filter((event) => resent.includes(event.data))) {
        const name = erased.has(position) && hasNotices ? null : 'Ada';
        assert.deepEqual(gateway.events.find((event) => event.data === data).metadata, { name }, 'a resent event has a wrong name');
      }
      const others = dataOf(own).filter((data) => !resent.includes(data) && !device.reported.includes(data));
      assert.ok(others.length === 0 || (device.kind !== 'history' && device.codes.has('EVENTS_LOST')), 'an event is lost silently');
      if (isCut) {
        assert.deepEqual(resent, [], 'a cut event is resent');
        assert.deepEqual(device.varve.rejected().map(({ event }) => event.data), device.reported, 'a cut event is discarded');
        if (device.kind === 'history') assert.deepEqual(device.view.state, dataOf(gateway.events), 'a cut event shows');
      }
      await device.varve.close();
    }
    if (isLossless) assert.deepEqual(stateOf(gateway.events), stateOf(before), 'users see other values than before');
  } finally {
    await Promise.all(devices.map(({ varve }) => varve?.close()));
    await gateway.stop();
  }
}

describe('a restore stays restored', { concurrency: 8 }, () => {
  const seeds = process.env.VARVE_SEEDS?.split(',').map(Number) ?? Array.from({ length: 16 }, (_, i) => i + 1);
  for (const seed of seeds) test(`VARVE_SEEDS=${seed}`, async () => run(await libraryWith(), seed));

  for (const [bug, right, wrong, message] of [
    ['superseded events are resent', 'await supersededUnits(tx, lacking, overwrites)', '[]', /^(an overwritten|users see)/],
    ['what a reducer has seen is forgotten', 'overwrittenAt: position', 'overwrittenAt: 0', /^an overwritten/],
    ['the cut is ignored', '{ ...origin, bufferId,', '{ ...origin, cutAfter: undefined, bufferId,', /^(a cut event is resent|an event is lost)/],
    ['sent events keep erased fields', "await eraseStoredFields(tx, 'sent', `${source}\\0`, data)", 'false', /^a resent event has/],
    ['histories keep erased fields', "await eraseStoredFields(tx, 'reducerData', chunksKey(source), data)", 'false', /^a resent event has/],
    ['cut events are discarded', "entry.problem.code === CUT ? 'keep' : whenRejected", 'whenRejected', /^a cut event is discarded/],
  ]) {
    test(`but not if ${bug}`, async () => {
      const faulty = await libraryWith([right, wrong]);
      await assert.rejects(async () => {
        for (let seed = 1; seed <= 40; seed++) await run(faulty, seed);
      }, { message });
    });
  }
});
