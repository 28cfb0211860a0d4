// Two browsers with two tabs each take random steps on a faulty network. After every step, each view must equal a model.
// convergence.test.mjs lets such steps overlap instead, and checks the end.
import assert from 'node:assert/strict';
import test, { describe } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Scope } from '../src/events/scope.js';
import * as library from '../target/varve-local.js';
import { DeviceModel, lineOf, linesOf } from './device-model.mjs';
import { eventually, FakeGateway, FAST, seeded } from './fake-gateway.mjs';
import { browserOf } from './fake-tabs.mjs';
import { file } from './run-page.mjs';

const STEPS = 150;
const PREFIXES = ['own/', 'p/a/', 'p/b/'];
const REDUCER = { reduce: (lines, event) => [...lines, lineOf(event)], initial: [], cacheAs: 'lines' };

function shown({ kind, view: { state } }) {
  if (kind === 'reducer') return [...state].sort();
  return (kind === 'list' ? [...state.values()] : [state]).flatMap((keys) => [...keys.values()].map(lineOf)).sort();
}

async function becomes(what, actual, expected) {
  await eventually(what, async () => isDeepStrictEqual(await actual(), expected)).catch(async () => assert.fail(`${what}: ${JSON.stringify({ actual: await actual(), expected })}`));
}

class Device {
  model = new DeviceModel();
  tabs = [];
  views = [];
  isOnline = true;

  constructor({ openVarve, memoryStore }, options) {
    this.store = memoryStore();
    this.keep = options.keep;
    const tab = browserOf(this.store);
    const send = (...request) => (this.isOnline ? fetch(...request) : Promise.reject(new Error('offline')));
    this.openTab = async () => {
      this.tabs.push(await openVarve({ ...options, ...tab(), fetch: send }));
      this.tabs.at(-1).grants();
    };
  }

  /** Nothing is in flight between a tab's own action and its views. */
  checkAtOnce(what, views) {
    for (const view of views) assert.deepEqual(shown(view), this.model.view(view), `${what}: ${JSON.stringify([shown(view), this.model.view(view)])}`);
  }

  async check(gateway) {
    const count = (state) => this.model.units.flat().filter((event) => event[state]).length;
    for (const tab of this.tabs) await becomes('the status', () => [tab.status.pending, tab.status.rejected], [count('pending'), count('rejected')]);
    if (this.isOnline) await Promise.allSettled(this.tabs.map((tab) => tab.drained()));
    for (const one of this.views) {
      await becomes(`the ${one.kind} ${one.name}`, () => shown(one), this.model.view(one));
      if (this.isOnline && gateway.allows(one.name)) await becomes('the position', () => one.view.position, gateway.head);
    }
  }

  async checkStore() {
    const { store, model } = this;
    const events = (entries) => entries.map(({ body }) => JSON.parse(body));
    const expected = model.units.flat().map(({ data, superseded }) => [data, Boolean(superseded)]);
    await becomes('the outbox', async () => (await store.load()).entries.map(({ body, superseded }) => [JSON.parse(body).data, Boolean(superseded)]), expected);
    await becomes('the replica', () => store.replica.read(new Scope('', true)).then(({ rows, sent }) => linesOf([...rows, ...events(sent)])), linesOf(model.known));
    await becomes('the reducer', () => store.reducers.read(new Scope('own/0'), 'lines').then(({ state = [], sent }) => [...state, ...events(sent).map(lineOf)]), model.reduced.map(lineOf));
  }
}

function stepsOf(pick, gateway, devices) {
  let count = 0;
  return {
    async append(device, tab) {
      const unit = Array.from({ length: pick([1, 1, 2, 3]) }, () => {
        // A snapshot cannot show that somebody else's tombstone supersedes a rejected event, so only private keys get one.
        const key = pick(['x', 'y', `private-${devices.indexOf(device)}`]);
        return { source: pick(PREFIXES) + pick([0, 1]), key, type: pick([...'TTTTTTTTT', 'Invalid']), data: ++count, tombstone: key.length > 1 && pick([true, false]) };
      });
      device.model.append(unit);
      const stored = tab.append(unit);
      device.checkAtOnce('inside append', device.views.filter((view) => view.tab === tab));
      await stored;
    },
    async openView(device, tab) {
      const kind = pick(['source', 'list', 'list', 'reducer']);
      const [name, keyPrefix] = kind === 'reducer' ? ['own/0', ''] : [kind === 'list' ? pick(device.keep ? [...PREFIXES, 'p/'] : PREFIXES) : pick(PREFIXES) + pick([0, 1]), pick(['', '', 'x'])];
      const view = kind === 'reducer' ? tab.source(name, REDUCER) : tab[kind](name, { keyPrefix });
      device.views.push({ tab, kind, name, keyPrefix, view });
      await view.ready;
      if (!device.isOnline) device.checkAtOnce('opened offline', device.views.slice(-1));
    },
    closeView: ({ views }) => views.splice(views.indexOf(pick(views)), 1)[0]?.view.close(),
    async reloadTabs(device, tab) {
      const closed = pick([[tab], device.tabs]);
      device.tabs = device.tabs.filter((one) => !closed.includes(one));
      device.views = device.views.filter((view) => !closed.includes(view.tab));
      await Promise.all(closed.map((one) => one.close()));
      while (device.tabs.length < 2) await device.openTab();
    },
    async toggleNetwork(device) {
      if (device.isOnline) await device.checkStore();
      device.isOnline = !device.isOnline;
      // Aborts the requests in flight.
      for (const tab of device.tabs) [true, false].forEach(tab.simulateOffline);
    },
    async changeShares() {
      for (const device of devices) if (device.isOnline) await device.checkStore();
      gateway.setShares(...pick([['p/a/', 'p/b/'], ['p/a/', 'p/b/'], ['p/a/'], ['p/b/']]));
    },
    async discard({ model }, tab) {
      const unit = pick(model.rejected);
      if (unit === undefined) return;
      model.discard(unit);
      await tab.discard(tab.rejected().find(({ event }) => event.data === unit.at(-1).data).clientSeq);
    },
    async retry(device, tab) {
      if (device.isOnline && device.model.rejected.length > 0) await device.checkStore();
      device.model.retry();
      await tab.retry();
    },
  };
}

async function run(tested, seed) {
  const [random, network] = [seeded(seed), seeded(-seed)];
  const pick = (items) => items[Math.floor(random() * items.length)];
  const gateway = Object.assign(await new FakeGateway().start(), { granted: ['own/'], pageEvents: 3 });
  gateway.setShares('p/a/', 'p/b/');
  gateway.refuse = ({ type }) => type === 'Invalid' && { status: 400, code: 'INVALID_ARGUMENT' };
  gateway.fault = () => ['cut-before', 'cut-after', { status: 503 }, { delayMs: 20 }][Math.floor(network() * 30)];
  const [log, history, errors] = [[], [], new Set()];
  const devices = ['all', undefined].map((keep) => new Device(tested, { gateway: gateway.url, timing: FAST, keep, onError: ({ code }) => errors.add(code) }));
  const steps = stepsOf(pick, gateway, devices);
  try {
    for (const { store } of devices) await store.open().then(() => store.reducers.read(new Scope('own/0'), 'lines'));
    for (const device of [...devices, ...devices]) await device.openTab();
    while (history.length < STEPS) {
      const [step, actor] = [pick([...Object.keys(steps), 'append', 'append', 'append', 'append', 'openView', 'openView', 'closeView']), pick(devices)];
      history.push(`${step} ${devices.indexOf(actor)}`);
      await steps[step](actor, pick(actor.tabs));
      if (actor.isOnline) actor.model.push(log, ({ source, type }) => gateway.allows(source) && type !== 'Invalid');
      await becomes('the log', () => gateway.events.map(lineOf), log.map(lineOf));
      for (const device of devices) {
        const kept = device.keep ? PREFIXES.map((name) => ({ name, keyPrefix: '' })) : [];
        if (device.isOnline) device.model.pull(log, [...kept, ...device.views], (name) => gateway.allows(name));
        await device.check(gateway);
      }
    }
    assert.deepEqual([...errors].filter((code) => !['NETWORK', 'HTTP_503', 'PERMISSION_DENIED', 'REJECTED'].includes(code)), []);
  } catch (cause) {
    throw new Error(`${cause.message}\nat step ${history.length}, after: ${history.slice(-12).join(', ')}`, { cause });
  } finally {
    await Promise.all(devices.flatMap(({ tabs }) => tabs.map((tab) => tab.close())));
    await gateway.stop();
  }
}

describe('each view equals the model', { concurrency: 8 }, () => {
  for (const seed of (process.env.VARVE_SEEDS ?? '1,2,3,4,5,6').split(',')) test(`VARVE_SEEDS=${seed}`, () => run(library, Number(seed)));

  for (const [bug, right, wrong, message] of [
    ['a view omits sent events', 'addAll(stored.sent)', 'addAll([])', /^opened offline/],
    ['an append shows late', 'drafts: ready?.', 'drafts: ready?.slice(1).', /^inside append/],
  ]) {
    test(`but not if ${bug}`, async () => {
      const source = Buffer.from(String(file('../target/varve-local.js')).replace(right, wrong));
      await assert.rejects(run(await import(`data:text/javascript;base64,${source.toString('base64')}`), 1), { message });
    });
  }
});
