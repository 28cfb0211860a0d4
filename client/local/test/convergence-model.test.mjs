// Two browsers with two tabs each take random steps on a faulty network. After every step, each view must equal a model.
// convergence.test.mjs lets such steps overlap instead, and checks the end.
import assert from 'node:assert/strict';
import test, { describe } from 'node:test';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { Scope } from '../src/events/scope.js';
import { TABLES } from '../src/store/tables.js';
import { DeviceModel, lineOf, linesOf, selects } from './device-model.mjs';
import { eventually, FakeGateway, FAST, seeded } from './fake-gateway.mjs';
import { browserOf } from './fake-tabs.mjs';
import { foldStored, libraryWith } from './scenario.mjs';

const STEPS = 150;
const PREFIXES = ['own/', 'p/a/', 'p/b/'];
const KEPT_SCOPES = PREFIXES.map((name) => ({ name, keyPrefix: '' }));
/** States have the names, which an erasure must remove. The model's lines have none, because it must not change them. */
const namedLineOf = (event) => `${lineOf(event)} @${event.data.name}`;
const withoutName = (line) => String(line).split(' @')[0];
const REDUCER = { reduce: (lines, event) => [...lines, namedLineOf(event)], initial: [], cacheAs: 'lines' };
const KEPT = { ...REDUCER, cacheAs: 'kept lines' };
/** It has kept its name, but its state has another shape, so it cannot continue that of the other reducer. */
const CHANGED = { reduce: (items, event) => [...items, { line: namedLineOf(event) }], initial: [], cacheAs: KEPT.cacheAs };
/** These have one name and one text, as all reducers of Immer have. Only the helper differs. */
const withHelper = (helper) => ({ reduce: (lines, event) => [...lines, helper(event)], initial: [], cacheAs: 'helped' });
const HELPED = ['old ', 'new '].map((mark) => ({ mark, ...withHelper((event) => mark + namedLineOf(event)) }));
/** Over a kept history, views have any of these: also changed ones, and one without a cache. */
const OVER_HISTORY = [KEPT, CHANGED, ...HELPED, ...HELPED, { ...KEPT, cacheAs: undefined }];
const THROWING = { ...KEPT, cacheAs: 'throwing', reduce: (lines, event) => (event.key === 'y' ? assert.fail() : KEPT.reduce(lines, event)) };
const KEEP_HISTORIES = ['own/', 'p/'].map((prefix) => ({ prefix, history: true }));
const KEEP_LESS = ['p/', ...['own/', 'p/a/'].map((prefix) => ({ prefix, history: true }))];
/** So that short sources get head starts too. */
const SHORT_HEAD_STARTS = ['HEAD_START_EVENTS = 100', 'HEAD_START_EVENTS = 2'];
const OF_HISTORY = /^(opened|while online|inside append|the (kept|throwing|totals))/;
const OF_POSITION = new RegExp(`${OF_HISTORY.source}|^the (position|sync ends)`);
const MAX_SENT_BYTES = 8_000;
const MANY_VIEWS = 40;

const isPhoto = ({ source }) => source.startsWith('photos/');

function shown({ kind, reducer, view: { state } }) {
  const lineIn = (item) => (reducer === CHANGED ? item.line : String(item).replace(reducer.mark ?? '', ''));
  if (reducer) return (kind === 'totals' ? [...state.values()].flat() : state).map(lineIn).map(withoutName).sort();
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
  /** By tab, a view without events, whose position says what the stream has brought. */
  clocks = new Map();
  /** The sources whose events it has requested. */
  reads = [];

  /** The views over its history that it has ever opened. */
  reduced = [];
  /** Whether its next write of the replica finds the store full. */
  isFull = false;
  /** The events whose names it must no longer have. */
  erased = new Set();

  constructor({ openVarve, memoryStore, VarveError }, options) {
    this.store = memoryStore();
    this.keep = options.keep;
    this.keepsHistory = options.keep === KEEP_HISTORIES;
    const tab = browserOf(this.store);
    const send = (url, init) => {
      if (/latest|events/.test(url)) this.reads.push(new URL(url).searchParams.get('source'));
      return this.isOnline ? fetch(url, init) : Promise.reject(new Error('offline'));
    };
    this.openTab = async () => {
      const { name, store } = tab();
      const apply = store.replica.apply.bind(store.replica);
      store.replica.apply = async (...change) => {
        if (!this.isFull) return apply(...change);
        this.isFull = false;
        throw new VarveError('QUOTA_EXCEEDED', 'the store is full');
      };
      this.tabs.push(await openVarve({ ...options, keep: this.keep, name, store, fetch: send, ...(this.keepsHistory && { maxSentBytes: MAX_SENT_BYTES }) }));
      this.tabs.at(-1).grants();
      this.clocks.set(this.tabs.at(-1), this.tabs.at(-1).source('own/clock'));
    };
  }

  async restart(closed = this.tabs) {
    this.tabs = this.tabs.filter((one) => !closed.includes(one));
    this.views = this.views.filter((view) => !closed.includes(view.tab));
    await Promise.all(closed.map((one) => one.close()));
    while (this.tabs.length < 2) await this.openTab();
  }

  /** The prefixes whose sources it can reduce from a history. */
  get histories() {
    return this.keep === KEEP_LESS ? PREFIXES.slice(0, 2) : PREFIXES;
  }

  /** Nothing is in flight between a tab's own action and its views. Only a head start may differ, and it says so. */
  checkAtOnce(what, views) {
    const isHeadStart = ({ kind, reducer, view }) => (kind === 'totals' || reducer?.mark) && !view.confirmed;
    for (const view of views.filter((one) => !isHeadStart(one))) assert.deepEqual(shown(view), this.model.view(view), `${what}: ${JSON.stringify([shown(view), this.model.view(view)])}`);
  }

  async check(gateway) {
    const count = (state) => this.model.units.flat().filter((event) => event[state]).length;
    for (const tab of this.tabs) await becomes('the status', () => [tab.status.pending, tab.status.rejected], [count('pending'), count('rejected')]);
    if (this.isOnline) await Promise.allSettled(this.tabs.map((tab) => tab.drained()));
    if (this.isOnline) await this.#checkIfOnline(gateway);
    const photos = (await this.store.replica.read(new Scope('photos/', true))).sent;
    assert.ok(JSON.stringify(photos).length < MAX_SENT_BYTES, 'the sent events exceed their limit');
    for (const one of this.views) {
      await becomes(`the ${one.kind} ${one.name}`, () => shown(one), this.model.view(one));
      if (this.isOnline && gateway.allows(one.name)) await becomes('the position', () => [one.view.position, one.view.confirmed], [gateway.head, true]);
    }
  }

  /** The status cannot know of events and shares that are still on their way, so this waits for those alone. */
  async #checkIfOnline(gateway) {
    for (const tab of this.tabs) {
      await becomes('the stream', () => [this.clocks.get(tab).position, tab.grants().state?.shares], [gateway.head, gateway.shares]);
      await eventually('the sync ends', () => ['online', 'rejected'].includes(tab.status.state));
      const readable = this.views.filter(({ tab: own, name, view }) => own === tab && gateway.allows(name) && !view.error);
      if (tab.status.state === 'online') this.checkAtOnce('while online', readable);
    }
  }

  /** Call it once the views are current. */
  async checkNames(gateway, log, scopes) {
    for (const event of log.filter(({ noticeAt, source }) => noticeAt && this.isOnline && gateway.allows(source))) {
      const syncing = scopes.filter((scope) => selects(scope, event) && gateway.allows(scope.name));
      if (syncing.length === 0 || this.erased.has(event)) continue;
      await eventually('the notice is stored', async () => (await this.#storedPosition(event, syncing)) >= event.noticeAt);
      // A list that spans shares has no position to wait for.
      await eventually('the views have the notice', () => this.views.every((one) => !selects(one, event) || one.view.caughtUp));
      this.erased.add(event);
    }
    const stored = await this.store.transaction('read', (tx) => Promise.all(TABLES.map((table) => tx.scan(table, '', undefined, 99_999))));
    const text = JSON.stringify([stored, this.views.map(({ view }) => view.state)], (_, value) => (value instanceof Map ? [...value] : value));
    assert.deepEqual([...this.erased].map(({ data }) => data.name).filter((name) => text.includes(name)), [], 'an erased name is left');
    const nulled = [...text.matchAll(/"n":(\d+),"name":null|=(\d+) @null/g)].map(([, inEvent, inLine]) => Number(inEvent ?? inLine));
    assert.deepEqual(nulled.filter((n) => !log.some(({ data, noticeAt }) => data.n === n && noticeAt)), [], 'another name is erased');
  }

  async #storedPosition({ source, key }, scopes) {
    const { replica, reducers } = this.store;
    const scope = new Scope(source, false, key);
    const positions = scopes.map(async ({ kind }) => (kind === 'reducer' ? reducers.read(new Scope(source), 'lines') : replica.read(scope)));
    if (this.keepsHistory && this.histories.some((prefix) => source.startsWith(prefix))) positions.push(replica.historyProgress(scope));
    return Math.min(...(await Promise.all(positions)).map(({ position }) => position));
  }

  open(tab, kind, name, keyPrefix = '', kept = KEPT) {
    const reducer = { reducer: REDUCER, kept, totals: kept, throwing: THROWING }[kind];
    const { reduce, initial, cacheAs } = reducer ?? {};
    const view = tab[kind === 'list' || kind === 'totals' ? 'list' : 'source'](name, { reduce, initial, cacheAs, keyPrefix });
    this.views.push({ tab, kind, name, keyPrefix, reducer, view });
    return this.views.at(-1).view;
  }

  async checkStore() {
    const { store, model } = this;
    const events = (entries) => entries.map(({ body }) => JSON.parse(body));
    const expected = model.units.flat().map(({ data, superseded }) => [data, Boolean(superseded)]);
    await becomes('the outbox', async () => (await store.load()).entries.map(({ body, superseded }) => [JSON.parse(body).data, Boolean(superseded)]), expected);
    await becomes('the replica', () => store.replica.read(new Scope('', true)).then(({ rows, sent }) => linesOf([...rows, ...events(sent)].filter((event) => !isPhoto(event)))), linesOf(model.known.filter((event) => !isPhoto(event))));
    for (const name of this.keepsHistory ? this.histories.flatMap((prefix) => [`${prefix}0`, `${prefix}1`]) : []) {
      const committed = model.view({ kind: 'kept', name, keyPrefix: '' }).filter((line) => !/[!?]$/.test(line));
      await becomes(`the kept state of ${name}`, async () => (await foldStored(store, name, KEPT))?.map(withoutName).sort() ?? [], committed);
    }
    // Its photos would evict the events that wait for this reducer.
    if (this.keepsHistory) return;
    await becomes('the reducer', () => store.reducers.read(new Scope('own/0'), 'lines').then(({ state = [], sent }) => [...state.map(withoutName), ...events(sent).map(lineOf)]), model.reduced.map(lineOf));
  }
}

function stepsOf(pick, gateway, devices, log) {
  let count = 0;
  const nextData = () => ({ n: ++count, name: `<person ${count}>` });
  const appendElsewhere = (source) => {
    const event = { source, key: 'x', type: 'T', data: nextData() };
    log.push({ ...event, position: gateway.append(event) });
  };
  const pullKept = (device) => {
    device.model.pull(log, KEPT_SCOPES, (name) => gateway.allows(name));
    return device.checkStore();
  };
  return {
    async append(device, tab) {
      const unit = Array.from({ length: pick([1, 1, 2, 3]) }, () => {
        // A snapshot cannot show that somebody else's tombstone supersedes a rejected event, so only private keys get one.
        const key = pick(['x', 'y', `private-${devices.indexOf(device)}`]);
        return { source: pick(PREFIXES) + pick([0, 1]), key, type: pick([...'TTTTTTTTT', 'Invalid']), data: nextData(), tombstone: key.length > 1 && pick([true, false]) };
      });
      device.model.append(unit);
      const stored = tab.append(unit);
      device.checkAtOnce('inside append', device.views.filter((view) => view.tab === tab));
      await stored;
    },
    async openView(device, tab) {
      const kind = pick(['source', 'list', 'list', ...(device.keepsHistory ? ['kept', 'kept', 'totals', 'totals', 'throwing'] : ['reducer'])]);
      const prefixes = kind === 'source' || kind === 'list' ? PREFIXES : device.histories;
      const lists = device.keep && prefixes === PREFIXES ? [...prefixes, 'p/'] : prefixes;
      const [name, keyPrefix] = kind === 'reducer' ? ['own/0', ''] : [kind === 'list' || kind === 'totals' ? pick(lists) : pick(prefixes) + pick([0, 1]), pick(['', '', 'x'])];
      const view = device.open(tab, kind, name, keyPrefix, pick(OVER_HISTORY));
      if (kind === 'kept' || kind === 'totals') device.reduced.push(device.views.at(-1));
      await setImmediate();
      // The last step has left nothing in flight.
      if (tab.status.state === 'online' && gateway.allows(name)) device.checkAtOnce('opened while online', device.views.slice(-1));
      await view.ready;
      if (!device.isOnline) device.checkAtOnce('opened offline', device.views.slice(-1));
    },
    /** Under `keep` even different scopes need no request. */
    async openManyViews(device, tab) {
      if (!device.isOnline) return;
      const kind = pick(['source', device.keepsHistory ? 'kept' : 'reducer']);
      const first = device.open(tab, kind, 'own/0');
      await eventually('the first catches up', () => first.caughtUp);
      device.reads = [];
      const views = Array.from({ length: MANY_VIEWS }, (_, n) => device.open(tab, kind, 'own/0', device.keep && kind === 'source' && n > 0 ? `${n}` : ''));
      await setImmediate();
      await eventually('all catch up', () => views.every(({ caughtUp }) => caughtUp));
      // A stream that fails meanwhile makes the first read again.
      assert.ok(device.reads.filter((source) => source === 'own/0').length < MANY_VIEWS / 4, 'many views make many requests');
      for (const { view } of device.views.splice(1 - MANY_VIEWS)) view.close();
    },
    async upload(device, tab) {
      if (!device.keepsHistory) return;
      const unit = [{ source: `photos/${++count}`, key: 'image', type: 'T', data: `${count}`.padEnd(MAX_SENT_BYTES / 3) }];
      device.model.append(unit);
      await tab.append(unit);
    },
    eraseName() {
      // A notice drops a state that has no history, and the model does not know whether a snapshot has skipped the notice.
      const areReducing = devices.every(({ keepsHistory, isOnline, views }) => keepsHistory || (isOnline && views.some(({ kind }) => kind === 'reducer')));
      const event = pick(log.filter(({ source, data, noticeAt }) => data.name && !noticeAt && (source !== 'own/0' || areReducing)).slice(-8));
      if (event === undefined) return;
      event.noticeAt = gateway.eraseName(event.position);
      log.push(gateway.events.at(-1));
    },
    /** A cached state is only a cache. */
    async dropStates({ store, keepsHistory }) {
      if (!keepsHistory) return;
      await store.transaction('cache', async (tx) => {
        const dropped = (await tx.scan('reducers', '', undefined, 999)).filter(([key]) => !key.includes('_varve/') && key.length % 2 === count % 2);
        for (const [key] of dropped) for (const table of ['reducers', 'reducerData']) tx.delete(table, key);
      });
    },
    closeView: ({ views }) => views.splice(views.indexOf(pick(views)), 1)[0]?.view.close(),
    reloadTabs: (device, tab) => device.restart(pick([[tab], device.tabs])),
    /** A release opens earlier views again, with reducers that may have changed under their names. */
    async changeReducers(device) {
      if (!device.keepsHistory) return;
      await device.restart();
      if (device.isOnline) {
        for (const source of ['own/0', 'own/1']) appendElsewhere(source);
        await pullKept(device);
      }
      for (let i = 0; i < 4; i++) {
        const { kind, name, keyPrefix, reducer } = pick(device.reduced) ?? {};
        if (!device.histories.some((prefix) => name?.startsWith(prefix))) continue;
        await device.open(pick(device.tabs), kind, name, keyPrefix, pick(OVER_HISTORY.filter(({ cacheAs }) => cacheAs === reducer.cacheAs))).ready;
        device.checkAtOnce('opened again', device.views.slice(-1));
      }
    },
    /** A release keeps other histories, and then the store fills up. */
    async changeKeep(device) {
      if (!device.keepsHistory || !device.isOnline) return;
      await device.checkStore();
      device.keep = device.keep === KEEP_LESS ? KEEP_HISTORIES : KEEP_LESS;
      await device.restart();
      await eventually('the sync ends', () => device.tabs.every(({ status }) => ['online', 'rejected'].includes(status.state)));
      device.isFull = true;
      appendElsewhere('own/1');
      await eventually('the store fills up', () => !device.isFull);
      const historyKeys = () => device.store.transaction('read', async (tx) => (await tx.scan('reducerData', 'p/b/', undefined, 9_999)).map(([key]) => key).filter((key) => key.includes('history')));
      if (device.keep === KEEP_LESS) await becomes('the unkept history', historyKeys, []);
      await pullKept(device);
    },
    /** The gateway loses its cluster, which gets another event. */
    async cutOffGateway() {
      const views = devices.flatMap((device) => device.views.map(({ view }) => view));
      const clocks = devices.flatMap((device) => (device.isOnline ? device.tabs.map((tab) => device.clocks.get(tab)) : []));
      gateway.isCutOff = true;
      const changedAt = Date.now();
      appendElsewhere(pick(PREFIXES) + pick([0, 1]));
      await setTimeout(3 * gateway.heartbeatMs);
      for (const { syncedAt } of [...views, ...clocks]) assert.ok(!(syncedAt > changedAt), 'syncedAt is later than an event that the view lacks');
      gateway.rejoin();
      await eventually('syncedAt moves again', () => clocks.every(({ syncedAt }) => syncedAt > changedAt));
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
      await tab.discard(tab.rejected().find(({ event }) => event.data.n === unit.at(-1).data.n).clientSeq);
    },
    /** Only then can the status be `online`. */
    async reconnectAndDiscardAll(device, tab) {
      device.model.rejected.forEach((unit) => device.model.discard(unit));
      await tab.discard(tab.rejected().map(({ clientSeq }) => clientSeq));
      if (!device.isOnline) await this.toggleNetwork(device);
    },
    async retry(device, tab) {
      if (device.isOnline && device.model.rejected.length > 0) await device.checkStore();
      device.model.retry();
      await tab.retry();
    },
  };
}

/** The steps in `often` are taken more often than the others. */
async function run(tested, seed, often = ['append', 'append', 'append', 'append', 'openView', 'openView', 'closeView', 'eraseName']) {
  const [random, network] = [seeded(seed), seeded(-seed)];
  const pick = (items) => items[Math.floor(random() * items.length)];
  const gateway = Object.assign(await new FakeGateway().start(), { granted: ['own/', 'photos/'], pageEvents: 3, heartbeatMs: 40 });
  gateway.setShares('p/a/', 'p/b/');
  gateway.refuse = ({ type }) => type === 'Invalid' && { status: 400, code: 'INVALID_ARGUMENT' };
  gateway.fault = () => ['cut-before', 'cut-after', { status: 503 }, { delayMs: 20 }][Math.floor(network() * 30)];
  const [log, history, errors] = [[], [], new Set()];
  const devices = [seed % 3 === 0 ? 'all' : KEEP_HISTORIES, undefined].map((keep) => new Device(tested, { gateway: gateway.url, timing: FAST, keep, onError: ({ code }) => errors.add(code) }));
  const steps = stepsOf(pick, gateway, devices, log);
  try {
    for (const { store } of devices) await store.open().then(() => store.reducers.read(new Scope('own/0'), 'lines'));
    for (const device of [...devices, ...devices]) await device.openTab();
    while (history.length < STEPS) {
      const [step, actor] = [pick([...Object.keys(steps), ...often]), pick(devices)];
      history.push(`${step} ${devices.indexOf(actor)}`);
      await steps[step](actor, pick(actor.tabs));
      if (actor.isOnline) actor.model.push(log, ({ source, type }) => gateway.allows(source) && type !== 'Invalid');
      await becomes('the log', () => gateway.events.map(lineOf), log.map(lineOf));
      for (const device of devices) {
        const kept = device.keep ? KEPT_SCOPES : [];
        if (device.isOnline) device.model.pull(log, [...kept, ...device.views], (name) => gateway.allows(name));
        await device.check(gateway);
        await device.checkNames(gateway, log, [...kept, ...device.views]);
      }
    }
    assert.deepEqual([...errors].filter((code) => !['NETWORK', 'HTTP_503', 'PERMISSION_DENIED', 'REJECTED', 'REDUCE_FAILED', 'QUOTA_EXCEEDED'].includes(code)), []);
  } catch (cause) {
    throw new Error(`${cause.message}\nat step ${history.length}, after: ${history.slice(-12).join(', ')}`, { cause });
  } finally {
    await Promise.all(devices.flatMap(({ tabs }) => tabs.map((tab) => tab.close())));
    await gateway.stop();
  }
}

describe('each view equals the model', { concurrency: 12 }, () => {
  for (const seed of (process.env.VARVE_SEEDS ?? '1,2,3,4,5,6').split(',')) test(`VARVE_SEEDS=${seed}`, async () => run(await libraryWith(SHORT_HEAD_STARTS), Number(seed)));

  for (const [bug, right, wrong, message, ...steps] of [
    ['a view omits sent events', 'if (sent) this.overlay.addAll(sent);', '', /^(opened|while online|the (source|list|reducer))/, 'append', 'openView', 'reloadTabs', 'toggleNetwork'],
    ['a head start misses the events since', 'event.position > (cached?.position ?? 0)', '!cached', OF_HISTORY, 'append', 'append', 'openView', 'changeReducers'],
    ['visibly changed reducers share a head start', '[...String(reduce)]', '[]', OF_HISTORY, 'append', 'append', 'openView', 'changeReducers'],
    ['a head start counts as confirmed', 'this.install([headStart], { isStale: true });', 'this.install([headStart]);', OF_HISTORY, 'append', 'append', 'openView', 'changeReducers'],
    ['reducers with one text share a state', 'isKept || scope.isList', 'false', OF_HISTORY, 'append', 'append', 'openView', 'changeReducers'],
    ["only the leading tab's reducers follow the history", '(open) => open instanceof OpenHistory', '(open) => this.#deps.tab.leads && open instanceof OpenHistory', OF_POSITION, 'append', 'openView'],
    ['a list keeps the states of a withdrawn share', 'filter(([source]) => !isVoid(source))', 'filter(() => true)', OF_HISTORY, 'append', 'openView', 'changeShares'],
    ['a full store keeps a former history', "await deleteHistories(store, '', histories)", 'false', /^the unkept history/, 'append', 'changeKeep'],
    ['a heartbeat dates the views', 'if (to === 0) return;', "if (to === 0) return this.#host.tab.publish({ t: 'confirmed', logIdentity, position: this.#cursor, time: Date.now() });", /^syncedAt is later/, 'cutOffGateway'],
    ['a reducer that throws loses its state', /\n {6}return before;\n {4}}\n {2}}, state/, ' return []; } }, state', OF_HISTORY, 'append', 'openView'],
    ['the status ignores the views', 'else if (this.#isSyncing)', 'else if (pending > 0)', /while online/, 'append', 'openView', 'reconnectAndDiscardAll'],
    ['kept views sync for themselves', /this.#kept\(open\) \?\?[^;]*/, 'subscribe(open)', /^many views/, 'openManyViews'],
    ['sent events are not evicted', 'total > maxBytes ?', 'false ?', /^the sent events/, 'upload', 'reloadTabs'],
    ['stored rows keep erased fields', "await eraseStoredFields(tx, 'rows', `${source}\\0`, data)", 'false', /^an erased name/, 'append', 'eraseName'],
    ['histories keep erased fields', "await eraseStoredFields(tx, 'reducerData', chunksKey(source), data)", 'false', /^an erased name/, 'append', 'eraseName'],
    ['open rows keep erased fields', '...this.#eraseFields(event)', '', /^an erased name/, 'append', 'openView', 'eraseName'],
    ['a snapshot leaves erased fields', '!hasLostFields(event, rows[i])', 'true', /^an erased name/, 'append', 'openView', 'reloadTabs', 'eraseName'],
    ['a notice erases the fields of all events', 'changed.has(position) ?', 'true ?', /^another name/, 'append', 'eraseName'],
    ['an append shows late', 'drafts: ready?.', 'drafts: ready?.slice(0, 0).', /^inside append/, 'append', 'openView'],
  ]) {
    test(`but not if ${bug}`, async () => {
      const faulty = await libraryWith(SHORT_HEAD_STARTS, [right, wrong]);
      await assert.rejects(async () => {
        // A seed fixes the steps but not their timing, so it may miss the bug.
        for (let seed = 1; seed <= 20; seed++) await run(faulty, seed, Array(10).fill(steps).flat());
      }, { message });
    });
  }
});
