// Loads with a cache, in a model of logs that change in every way, against a fold of all their events.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aggregate, Rejection } from '../src/index.js';
import { plainCopy } from '../src/model/plain-copy.js';
import { loadState } from '../src/model/state-loader.js';
import { Cluster } from '../src/transport/cluster.js';
import { Added, type Bug, ModelLog } from './model-log.js';

/** Its fold changes the state in place, and all loads begin with one object. */
function history(bug?: Bug) {
  const empty = { seen: [] as unknown[] };
  const note = (state: typeof empty, what: unknown) => (state.seen.push(what), state);
  return aggregate({
    events: [Added],
    initial: () => empty,
    evolve: (state, { data }) => note(state, data),
    onErased: (state) => note(state, 'erased'),
    onMissing: (state) => note(state, 'expired'),
    copy: bug === 'shared states' ? (state) => (state === empty ? plainCopy(state) : state) : undefined,
    cacheSize: 5,
  });
}

const newCluster = () => new Cluster({ targets: '127.0.0.1:1' });

async function play(seed: number, bug?: Bug): Promise<void> {
  let bits = seed;
  const below = (bound: number) => (bits = (bits * 48_271) % 2_147_483_647) % bound;
  const cluster = newCluster();
  const logs = ['a', 'b'].map((name) => new ModelLog(cluster, name, bug));
  const History = history(bug);

  async function load(log: ModelLog, what: string | { tags: { parity: number } }): Promise<void> {
    const rows =
      typeof what === 'string' ? log.of(what) : log.rows.filter(({ value }) => value % 2 === what.tags.parity);
    const visible = rows.filter(({ fate }) => fate !== 'notice' && (typeof what === 'string' || fate !== 'erased'));
    const { state } = await loadState(log, History, what);
    // A source's cached state keeps the events that expired after it had folded them.
    const kept = typeof what === 'string' ? visible.filter(({ fate }) => fate === 'expired').length : 0;
    const expected = (kept > 0 ? rows : visible).filter(({ fate }) => fate !== 'expired' && fate !== 'notice');
    const actual = state.seen.filter((value) => value !== 'expired');
    const recent = kept > 0 ? actual.slice(actual.length - expected.length) : actual;
    assert.deepEqual(
      recent,
      expected.map(({ fate, value }) => fate ?? value),
      `seed ${seed}`,
    );
    if (kept === 0) assert.equal(state.seen.length, visible.length, `seed ${seed}`);
    assert.ok(!actual.some((value) => erased.has(value)), `seed ${seed}: an erased value`);
    state.seen.push("the caller's change");
  }

  const erased = new Set<unknown>();
  for (let step = 1; step <= 200; step++) {
    const log = logs[below(2)] as ModelLog;
    const source = `s${below(3)}`;
    const action = below(40);
    if (action < 14) log.add(source, step);
    else if (action < 16) log.erase(source);
    else if (action < 17) log.expire(source);
    else if (action < 18) log.restore();
    else if (action < 19) log.omitsCounts = !log.omitsCounts;
    else
      await Promise.all(
        [0, 1].slice(below(2)).map(() => load(log, action < 30 ? source : { tags: { parity: below(2) } })),
      );
    for (const { fate, value } of log.rows) if (fate === 'erased') erased.add(value);
  }
}

async function playAll(bug?: Bug): Promise<void> {
  for (let seed = 1; seed <= 100; seed++) await play(seed, bug);
}

test('a load equals a fold of the log, through erasures, expiry, restores and changes of its result', () => playAll());

for (const bug of ['no erasure notices', 'constant counts', 'constant identity', 'shared states'] as const)
  test(`the model finds a cache with ${bug}`, () => assert.rejects(playAll(bug), { code: 'ERR_ASSERTION' }));

test('a warm load reads only new events, while its state is among the most recently used', async () => {
  const log = new ModelLog(newCluster(), 'a');
  const History = history();
  const read = async (what: string | { tags: { parity: number } }) => {
    log.eventsRead = 0;
    await loadState(log, History, what);
    return log.eventsRead;
  };
  for (const source of ['a', 'a', 'a', 'b', 'c', 'd', 'e']) log.add(source, 2);
  const even = { tags: { parity: 0 } };
  assert.deepEqual([await read('a'), await read(even)], [3, 7]);
  log.add('a', 4);
  assert.deepEqual([await read('a'), await read(even), await read('a')], [1, 1, 0]);
  for (const source of ['b', 'c', 'd', 'e']) await read(source);
  assert.deepEqual([await read('a'), await read(even)], [0, 8]);
});

test('a state that cannot be copied is folded for each load, with one warning', async () => {
  const warnings: string[] = [];
  const log = new ModelLog(
    new Cluster({ targets: '127.0.0.1:1', onWarning: ({ message }) => warnings.push(message) }),
    'a',
  );
  class Total {
    #sum = 0;
    add = (value: number) => ((this.#sum += value), this);
    toString = () => String(this.#sum);
  }
  const fold = { events: [Added], evolve: (total: Total, { data }: { data: number }) => total.add(data) };
  const Sum = aggregate({ ...fold, initial: () => new Total() });
  log.add('a', 2);
  for (const _ of [1, 2]) assert.equal(String((await loadState(log, Sum, 'a')).state.add(10)), '12', String(_));
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /copy: is needed .* class Total/);

  const shared = new Total();
  await assert.rejects(loadState(log, aggregate({ ...fold, initial: () => shared }), 'a'), { field: 'initial' });
});

test('a copy keeps what the original shares, and refuses getters', () => {
  const line = { count: 1 };
  const original = { list: [line], byId: new Map([['x', line]]), at: new Date(5), set: new Set([1]), ['__proto__']: 7 };
  const copy = plainCopy(original);
  assert.deepEqual(copy, original);
  assert.equal(copy.list[0], copy.byId.get('x'));
  assert.notEqual(copy.list[0], line);
  assert.throws(() => plainCopy(Object.defineProperty({}, 'total', { get: () => 1 })), /getter total/);
});

test('a cached state outlasts an event that the fold does not know', async () => {
  const log = new ModelLog(newCluster(), 'a');
  const Small = aggregate({
    events: [Added],
    initial: () => 0,
    evolve: (sum, { data }) => (data < 10 ? sum + data : assert.fail('too large')),
  });
  for (const value of [1, 2]) log.add('a', value);
  await loadState(log, Small, 'a');
  log.expire('a');
  log.add('a', 10);
  for (const eventsRead of [3, 4]) {
    await assert.rejects(loadState(log, Small, 'a'), /too large/);
    assert.equal(log.eventsRead, eventsRead);
  }
});

test('a cached state is dropped if its erased event makes the fold fail', async () => {
  const log = new ModelLog(newCluster(), 'a');
  const Holder = aggregate({
    events: [Added],
    initial: () => 0,
    evolve(holder, { data }) {
      if (holder > 0) throw new Rejection('held');
      return data;
    },
    onErased: (holder) => holder,
  });
  log.add('a', 1);
  await loadState(log, Holder, 'a');
  log.add('a', 2);
  await assert.rejects(
    loadState(Object.assign(new ModelLog(newCluster(), 'a'), { rows: log.rows }), Holder, 'a'),
    /only a command can/,
  );
  log.erase('a');
  assert.equal((await loadState(log, Holder, 'a')).state, 2);
});

test('a constant that a fold returns for an erased event is not changed', async () => {
  const log = new ModelLog(newCluster(), 'a');
  const empty: number[] = [];
  const Values = aggregate({
    events: [Added],
    initial: () => empty,
    evolve: (values, { data }) => (values.push(data), values),
    onErased: () => empty,
  });
  for (const value of [1, 2]) log.add('a', value);
  log.erase('a');
  assert.deepEqual([(await loadState(log, Values, 'a')).state, empty], [[2], []]);
});
