import { Scope } from '../src/events/scope.js';

/**
 * What every store of varve-local.js must do, whatever it keeps its events in. It runs in
 * Node.js and in a browser's page alike.
 *
 * @param {(name: string, run: () => Promise<void>) => void} test registers a test
 * @param {() => Promise<{open: () => Promise<object>, durable: boolean}>} place makes a new, empty place; each call of
 *     its `open` opens a store there, with what the ones before left when it is durable
 */
export function storeContract(test, place) {
  const body = (n) => JSON.stringify({ source: 's', type: 'T', key: `k${n}`, data: n });
  const items = (...numbers) => numbers.map((n) => ({ source: 's', body: body(n) }));
  const all = { maxEvents: 1000, maxBytes: 1e9 };
  const numbersOf = (entries) => entries.map((entry) => entry.seq);
  const event = (key, position, more = {}) => ({ source: 's', type: 'T', key, position, ...more });
  const L = 'log-1';
  const S = new Scope('s');
  const snapshot = (store, scope, asOf, events) => store.replica.save(L, scope, asOf, events);
  const stateOf = async (store, scope = S) => {
    const { position, rows } = await store.replica.read(scope);
    return [Math.max(position, -1), rows];
  };

  const withStore = (name, run, identity = L) =>
    test(name, async () => {
      const here = await place();
      const store = await here.open();
      try {
        await store.setLogIdentity(identity);
        await run(store, here);
      } finally {
        await store.close();
      }
    });

  withStore('gives numbers from 1 without gaps, and one buffer id', async (store) => {
    const first = await store.append(items(1));
    const rest = await store.append(items(2, 3));
    equal(numbersOf([...first, ...rest]), [1, 2, 3]);
    const { bufferId, nextSeq, entries } = await store.load();
    equal(nextSeq, 4);
    equal(entries.map((e) => [e.seq, e.bufferId, e.body, e.state]), [1, 2, 3].map((n) => [n, bufferId, body(n), 'pending']));
  });

  withStore('gives appends that come at once each its own number, in order', async (store) => {
    const made = await Promise.all(Array.from({ length: 50 }, (_, n) => store.append(items(n))));
    equal(made.map(([entry]) => [entry.seq, entry.body]), made.map((_, n) => [n + 1, body(n)]));
  });

  withStore('reads one source of a list', async (store) => {
    const events = Array.from({ length: 600 }, (_, n) => event(`k${100 + n}`, n + 1));
    await snapshot(store, new Scope('s', true), 700, [...events, event('k', 601, { source: 's2' })]);
    equal([await stateOf(store), await stateOf(store, new Scope('r'))], [[700, events], [-1, []]]);
  });

  test('keeps everything for the next one to open it', async () => {
    const here = await place();
    if (!here.durable) return;
    const store = await here.open();
    await store.append(items(1, 2, 3, 4));
    await store.setLogIdentity(L);
    const before = await store.load();
    await store.landed(before.bufferId, 1, [[1, 7]], 9);
    await store.reject(before.bufferId, 2, { code: 'INVALID_ARGUMENT', detail: 'no' });
    await snapshot(store, S, 5, [event('a', 3)]);
    await store.reducers.save(L, S, 'sum', { position: 4, state: { sum: 1 } });
    await store.close();
    const again = await here.open();
    try {
      const after = await again.load();
      equal([after.bufferId, after.nextSeq, after.logIdentity], [before.bufferId, 5, L]);
      equal(after.entries.map((e) => [e.seq, e.state, e.position]), [[1, 'landed', 7], [2, 'rejected', undefined], [3, 'pending', undefined], [4, 'pending', undefined]]);
      equal(await stateOf(again), [5, [event('a', 3)]]);
      equal((await again.reducers.read(S, 'sum')).state, { sum: 1 });
      equal(numbersOf(await again.append(items(5))), [5]);
    } finally {
      await again.close();
    }
  });

  withStore('keeps an intent with its event, and voids the event when it is refused', async (store, here) => {
    const [first] = await store.append(['a', 'b', 'c'].map((id) => ({ ...items(1)[0], intent: { id, created: 5, key: 'k' } })));
    await store.reject(first.bufferId, 1, { code: 'PERMISSION_DENIED' });
    await store.changeIntents([['b', { position: 7, key: null }], ['c', null], ['unknown', { position: 8 }]]);
    if (here.durable) await store.close();
    const again = here.durable ? await here.open() : store;
    const { entries, intents } = await again.load();
    await again.close();
    equal(entries.map((e) => e.state), ['void', 'pending', 'pending']);
    equal(intents.map((i) => [i.id, i.state, i.problem?.code, i.position, i.key, i.body]), [
      ['a', 'refused', 'PERMISSION_DENIED', undefined, 'k', body(1)], ['b', 'pending', undefined, 7, undefined, body(1)],
    ]);
  });

  test('keeps the first key pair it is given', async () => {
    const here = await place();
    const store = await here.open();
    const { subtle } = globalThis.crypto;
    const make = async () => {
      const pair = await subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, store.extractableKeys, ['sign', 'verify']);
      const { kty, crv, x, y } = await subtle.exportKey('jwk', pair.publicKey);
      return { jwk: { kty, crv, x, y }, privateKey: pair.privateKey };
    };
    equal(await store.loadKeys(subtle), null);
    const mine = await make();
    equal((await store.saveKeys(mine, subtle)).jwk.x, mine.jwk.x);
    equal((await store.saveKeys(await make(), subtle)).jwk.x, mine.jwk.x);
    await store.close();
    if (!here.durable) return;
    const again = await here.open();
    const kept = await again.loadKeys(subtle);
    await again.close();
    equal(kept.jwk.x, mine.jwk.x);
    equal(kept.privateKey.extractable, false);
    await subtle.sign({ name: 'ECDSA', hash: 'SHA-256' }, kept.privateKey, new Uint8Array(1));
  });

  withStore('hands out runs in order, within both bounds, and at least one event', async (store) => {
    await store.append(items(1, 2, 3, 4, 5));
    equal(numbersOf((await store.unsent({ maxEvents: 2, maxBytes: 1e9 })).run), [1, 2]);
    equal(numbersOf((await store.unsent({ maxEvents: 9, maxBytes: 1 })).run), [1]);
    equal(numbersOf((await store.unsent({ maxEvents: 9, maxBytes: 300 })).run).length > 1, true);
    const { bufferId } = await store.load();
    await store.landed(bufferId, 3, [[1, 1], [2, 2], [3, 3]], 3);
    equal(numbersOf((await store.unsent(all)).run), [4, 5]);
  });

  withStore('remembers where events landed, or a bound on it', async (store) => {
    await store.append(items(1, 2, 3));
    const { bufferId } = await store.load();
    await store.landed(bufferId, 2, [[2, 11]], 20);
    equal((await store.load()).entries.map((e) => [e.state, e.position, e.exact]), [['landed', 20, false], ['landed', 11, true], ['pending', undefined, undefined]]);
    await store.landed(bufferId, 2, [[1, 10]], 30);
    equal((await store.load()).entries.map((e) => e.position), [10, 11, undefined]);
    await store.landed('another buffer', 3, [[3, 12]], 30);
    equal((await store.load()).entries[2].state, 'pending');
  });

  withStore('keeps a rejected event while its number goes out as a void', async (store) => {
    await store.append(items(1, 2, 3));
    const { bufferId } = await store.load();
    await store.reject(bufferId, 2, { code: 'PERMISSION_DENIED', detail: 'no' });
    equal((await store.unsent(all)).run.map((e) => [e.seq, e.state]), [[1, 'pending'], [2, 'rejected'], [3, 'pending']]);
    await store.landed(bufferId, 3, [[1, 1], [2, 0], [3, 2]], 2);
    await store.landed(bufferId, 3, [], 9);
    equal((await store.load()).entries.map((e) => [e.seq, e.state, e.voidedAt]), [[1, 'landed', undefined], [2, 'rejected', 2], [3, 'landed', undefined]]);
    equal((await store.unsent(all)).run, []);
    equal([await store.discard(1), await store.discard(2), await store.discard(2)], [false, true, false]);
    equal(numbersOf((await store.load()).entries), [1, 3]);
  });

  withStore('sends a void for a rejected event that is discarded first', async (store) => {
    await store.append(items(1, 2));
    const { bufferId } = await store.load();
    await store.reject(bufferId, 1, { code: 'PERMISSION_DENIED', detail: 'no' });
    equal(await store.discard(1), true);
    equal((await store.unsent(all)).run.map((e) => [e.seq, e.state]), [[1, 'void'], [2, 'pending']]);
    await store.landed(bufferId, 2, [[1, 0], [2, 1]], 1);
    equal(numbersOf((await store.load()).entries), [2]);
  });

  withStore('appends rejected events again, under new numbers', async (store) => {
    await store.append(items(1, 2, 3));
    const { bufferId } = await store.load();
    await store.reject(bufferId, 1, { code: 'X', detail: '' });
    await store.landed(bufferId, 1, [[1, 0]], 5);
    await store.reject(bufferId, 2, { code: 'X', detail: '' });
    await store.again();
    equal((await store.load()).entries.map((e) => [e.seq, e.state, e.body]), [
      [2, 'void', '{"source":"s","type":"T","key":"k2"}'], [3, 'pending', body(3)], [4, 'pending', body(1)], [5, 'pending', body(2)],
    ]);
  });

  withStore('sends again what the log turns out not to have, when it holds all of it', async (store) => {
    await store.append(items(1, 2, 3));
    const { bufferId } = await store.load();
    await store.landed(bufferId, 3, [[1, 1], [2, 2], [3, 3]], 3);
    equal(await store.unland(bufferId, 2), true);
    equal((await store.load()).entries.map((e) => e.state), ['landed', 'pending', 'pending']);
    await store.landed(bufferId, 2, [[2, 2]], 2);
    await retire(store, 2);
    equal(await store.unland(bufferId, 2), false);
    equal((await store.load()).entries.map((e) => [e.seq, e.state]), [[3, 'pending']]);
  });

  withStore('moves what the log does not have to a new buffer, with new numbers', async (store) => {
    await store.append(items(1, 2, 3, 4, 5, 6));
    const { bufferId } = await store.load();
    await store.landed(bufferId, 3, [[1, 1], [2, 2], [3, 3]], 3);
    await retire(store, 2);
    await store.reject(bufferId, 4, { code: 'X', detail: '' });
    await store.discard(4);
    await store.reject(bufferId, 5, { code: 'Y', detail: '' });
    await snapshot(store, S, 2, [event('a', 2)]);
    const rotated = await store.rotate({ bufferId, landedThrough: 1, logIdentity: 'log-2', forgetStates: true });
    equal([rotated.moved, rotated.lost], [3, [2, 2]]);
    const after = await store.load();
    equal(after.bufferId, rotated.bufferId);
    equal(after.bufferId === bufferId, false);
    equal([after.nextSeq, after.logIdentity], [4, 'log-2']);
    equal(after.entries.map((e) => [e.seq, e.bufferId, e.body, e.state]), [
      [1, after.bufferId, body(3), 'pending'], [2, after.bufferId, body(5), 'rejected'], [3, after.bufferId, body(6), 'pending'],
    ]);
    equal(await stateOf(store), [-1, []]);
    equal(await store.rotate({ bufferId, landedThrough: 0, logIdentity: 'log-3', forgetStates: true }), null);
  });

  withStore('applies changes to the replica, and deletes what is withdrawn', async (store) => {
    const [list, other] = [new Scope('s', true), event('a', 2, { source: 's2' })];
    await snapshot(store, list, 5, [event('a', 1), other, event('b', 5)]);
    equal(await store.replica.apply(L, [{ scope: S, from: 5, to: 8, events: [event('a', 7), event('b', 8, { tombstone: true })] }]), []);
    equal([await stateOf(store), await stateOf(store, list)], [[8, [event('a', 7)]], [5, [event('a', 7), other]]]);
    const interrupted = store.replica.snapshot(L, S);
    await interrupted.add([event('a', 9)]);
    await store.replica.withdraw(L, [list], ['s2']);
    equal(await interrupted.finish(9), false);
    equal([await stateOf(store), await stateOf(store, new Scope('s2'))], [[-1, []], [5, [other]]]);
  });

  withStore('ignores changes that leave a gap, are older, or belong to another log', async (store) => {
    const gaps = async (from, to, log = L) => (await store.replica.apply(log, [{ scope: S, from, to, events: [event(`k${to}`, to)] }])).length;
    equal(await gaps(3, 5), 1);
    await snapshot(store, S, 5, [event('a', 5)]);
    equal([await gaps(6, 9), await gaps(2, 4), await gaps(4, 6), await gaps(6, 7, 'log-0')], [1, 0, 0, 0]);
    await snapshot(store, S, 4, [event('deleted', 3)]);
    equal(await stateOf(store), [6, [event('a', 5), event('k6', 6)]]);
  });

  withStore('keeps committed events until the replica and each reducer have them', async (store) => {
    const [{ bufferId }] = await store.append(items(1, 2));
    const kept = async () => [numbersOf((await store.replica.read(S)).sent), numbersOf((await store.reducers.read(S, 'sum')).sent)];
    equal(await kept(), [[], []]);
    await store.landed(bufferId, 2, [[1, 3], [2, 6]], 6);
    await snapshot(store, S, 2, []);
    await retire(store, 6);
    equal([(await store.load()).entries, await kept()], [[], [[1, 2], [1, 2]]]);
    await store.replica.apply(L, [{ scope: S, from: 2, to: 4, events: [event('k1', 3)] }]);
    await store.reducers.save(L, S, 'sum', { position: 6, state: 3 });
    equal(await kept(), [[2], []]);
  });

  withStore('is closed once it is closed', async (store) => {
    await store.close();
    let failed = false;
    try {
      await store.append(items(1));
    } catch {
      failed = true;
    }
    equal(failed, true);
  });
}

/** Moves the entries that have committed up to a position out of the outbox. */
export async function retire(store, position) {
  const committed = (await store.load()).entries.filter((entry) => entry.position <= position);
  await store.replica.retire(committed.map((entry) => ({ entry, at: entry.position, event: JSON.parse(entry.body) })), () => true);
}

function equal(actual, expected) {
  const [a, e] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (a !== e) throw new Error(`expected ${e}\n but was ${a}`);
}
