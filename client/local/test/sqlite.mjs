// Not named *.test.mjs, because it needs a newer Node.js than those do: LocalRuntimesTest runs it.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import test, { after, describe } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { storeContract as backendContract } from '../src/store-contract.js';
import { SqliteFile } from '../src/store/sqlite-store.js';
import { eventList, openVarve, sqliteStore } from '../target/varve-local.js';
import { eventually, seeded } from './fake-gateway.mjs';
import { SAMPLES } from './released-buffer.mjs';
import { sqliteEnvironment, STORED } from './released-fixtures.mjs';
import { OFFLINE, scenario } from './scenario.mjs';
import { storeContract } from './store-contract.mjs';

const ROOT = mkdtempSync(join(tmpdir(), 'varve-sqlite-'));
after(() => rmSync(ROOT, { recursive: true }));
const newFolder = () => mkdtempSync(join(ROOT, 'db-'));
const bytesIn = (folder) => readdirSync(folder).map((file) => readFileSync(join(folder, file), 'latin1')).join();

function synchronous(folder) {
  const db = new DatabaseSync(join(folder, 'varve.db'));
  return (sql, params = []) => db.prepare(sql).all(...params);
}

/** Reorders concurrent calls, as a thread pool does, and cuts text at NUL. */
function asynchronous(folder) {
  const [query, random] = [synchronous(folder), seeded(1)];
  return async (sql, params = []) => {
    while (random() < 0.6) await setImmediate();
    return query(sql, params.map((text) => text.split('\0')[0]));
  };
}

async function opened(query) {
  const store = sqliteStore(query);
  await store.open();
  return store;
}

for (const driver of [synchronous, asynchronous]) {
  describe(`${driver.name} driver`, () => {
    const createStorage = () => {
      const file = new SqliteFile(driver(newFolder()));
      return (name) => file.connect(name);
    };
    for (const { name, run } of backendContract(createStorage)) test(name, run);

    storeContract(test, async () => {
      const folder = newFolder();
      return { durable: true, open: () => opened(driver(folder)) };
    });

    scenario('two users restart offline, and signOut deletes only their own bytes', async (gateway, open, root) => {
      const as = (user, options) => open('', { store: sqliteStore(driver(root)), user, ...options });
      const users = ['user:ann', 'user:bob'];
      for (const user of users) {
        const varve = await as(user);
        await varve.source(user).append({ type: 'T', key: 'sent' });
        await varve.drained();
        varve.simulateOffline(true);
        await varve.source(user).append({ type: 'T', key: 'unsent' });
        await varve.close();
      }
      for (const user of users) {
        const offline = await as(user, OFFLINE);
        const list = offline.list('user:');
        await list.ready;
        assert.deepEqual([...list.state].map(([source, state]) => [source, ...state.keys()]), [[user, 'sent', 'unsent']]);
        await offline.close();
        const varve = await as(user);
        await varve.drained();
        const traces = () => [user, varve.publicKey.x].map((text) => bytesIn(root).includes(text));
        assert.deepEqual(traces(), [true, true]);
        await varve.signOut();
        assert.deepEqual(traces(), [false, false]);
      }
      assert.equal(gateway.head, 4);
    });

    scenario('an erased event leaves the files', async (gateway, open, root) => {
      const query = driver(root);
      await query('PRAGMA journal_mode = WAL');
      (await open('', { store: sqliteStore(query) })).source('s');
      const position = gateway.append({ source: 's', type: 'T', key: 'secret', data: 'secret'.repeat(2000) });
      await eventually('it is stored', () => bytesIn(root).includes('secret'));
      gateway.erase(position);
      await eventually('it is gone', () => !bytesIn(root).includes('secret'));
    });

    scenario('a kept history gives any reducer its state offline, without erased events', async (gateway, open, root) => {
      const start = (options) => open('', { store: sqliteStore(driver(root)), keep: [{ prefix: 'shop/', history: true }], ...options });
      gateway.pageEvents = 2;
      const positions = ['first', 'secret', 'third'].map((data) => gateway.append({ source: 'shop/tea', type: 'T', data }));
      const varve = await start();
      await eventually('it is stored', () => varve.status.state === 'online' && bytesIn(root).includes('secret'));
      gateway.erase(positions[1]);
      await eventually('it is gone', () => !bytesIn(root).includes('secret'));
      await varve.close();

      const tea = (await start(OFFLINE)).source('shop/tea', eventList);
      await tea.ready;
      assert.deepEqual([tea.state.map(({ data }) => data), tea.synced], [['first', 'third'], true]);
    });

    test('a second user of the file, the connection or the store is locked out until close', async () => {
      const folder = newFolder();
      const [query, other] = [driver(folder), driver(folder)];
      for (const [first, second] of [[query, other], [other, query], [query, query]]) {
        const store = await opened(first);
        await assert.rejects(opened(second), { code: 'STORE_LOCKED' });
        await store.scrub();
        await assert.rejects(opened(second), { code: 'STORE_LOCKED' });
        await assert.rejects(store.open(), { code: 'STORE_LOCKED' });
        await store.setLogIdentity('still writable');
        await store.close();
      }
    });

    test('a full disk fails the whole transaction, and the next one works', async () => {
      const query = driver(newFolder());
      const store = await opened(query);
      await query('PRAGMA max_page_count = 20');
      const append = (...bodies) => store.append(bodies.map((body) => ({ source: 's', body })));
      await assert.rejects(append('before', 'x'.repeat(200_000), 'after'), { code: 'QUOTA_EXCEEDED' });
      await append('next');
      assert.deepEqual((await store.load()).entries.map(({ seq, body }) => [seq, body]), [[1, 'next']]);
    });
  });
}

test('scrub removes the copies that secure_delete leaves', async () => {
  const [folder, random] = [newFolder(), seeded(1)];
  const store = await opened(synchronous(folder));
  await store.scrub();
  const keys = Array.from({ length: 5000 }, () => random() + (random() < 0.7 ? 'secret' : 'stay'));
  await store.transaction('write', async (tx) => keys.forEach((key) => tx.put('rows', key, 'x'.repeat(random() * 300))));
  await store.transaction('write', async (tx) => keys.sort().forEach((key) => key.endsWith('secret') && tx.delete('rows', key)));
  await store.scrub();
  assert.equal(bytesIn(folder).includes('secret'), false);
});

test('a killed process keeps its commits, and leaves no lock or partial transaction', async () => {
  const folder = newFolder();
  const { signal } = spawnSync(process.execPath, ['--input-type=module', '--eval', `
    import { DatabaseSync } from 'node:sqlite';
    import { sqliteStore } from '${new URL('../target/varve-local.js', import.meta.url)}';
    const db = new DatabaseSync('varve.db');
    const store = sqliteStore((sql, params) => params[3]?.includes('kill') ? process.kill(process.pid, 'SIGKILL') : db.prepare(sql).all(...params));
    await store.open();
    await store.append([{ body: 'saved' }]);
    await store.append([{ body: 'x'.repeat(9e6) }, { body: 'kill' }]);`], { cwd: folder });
  assert.equal(signal, 'SIGKILL');
  const { nextSeq, entries } = await (await opened(synchronous(folder))).load();
  assert.deepEqual([nextSeq, entries.length], [2, 1]);
});

test('a scan is a range of the index', async () => {
  const query = synchronous(newFolder());
  const plans = [];
  const store = await opened((sql, params) => {
    if (sql.includes('LIMIT')) plans.push(...query(`EXPLAIN QUERY PLAN ${sql}`, params).map(({ detail }) => detail));
    return query(sql, params);
  });
  await store.transaction('read', (tx) => tx.scan('rows', 's\0', undefined, 1));
  assert.match(plans.join(), /^SEARCH .* \(db=\? AND tbl=\? AND key>\? AND key<\?\)$/);
});

test('refuses a wrong query function, a damaged file and a write after the transaction', async () => {
  const folder = newFolder();
  assert.throws(() => sqliteStore({}), { field: 'query' });
  await assert.rejects(opened(() => ({ changes: 0 })), { field: 'query' });
  writeFileSync(join(folder, 'varve.db'), 'text'.repeat(2000));
  const damaged = synchronous(folder);
  for (let i = 0; i < 2; i++) await assert.rejects(opened(damaged), { code: 'STORE_CORRUPT' });
  const ended = await (await opened(synchronous(newFolder()))).transaction('write', async (tx) => tx);
  assert.throws(() => ended.put('rows', 'k', 1), /has ended/);
});

for (const { commit, prefix, outcome, prepare, check } of STORED) {
  const saved = (extension) => new URL(`released/${commit}/${prefix}sqlite.${extension}`, import.meta.url);
  if (!existsSync(saved('db'))) continue; // saved from 0.7 on
  scenario(`the database of ${commit} opens intact and ${outcome}`, async (gateway, open, root) => {
    const { log, state } = JSON.parse(readFileSync(saved('json'), 'utf8'));
    gateway.load(log);
    prepare?.(gateway);
    cpSync(saved('db'), join(root, 'varve.db'));
    const db = new DatabaseSync(join(root, 'varve.db'));
    check(await SAMPLES[prefix].resume(sqliteEnvironment({ openVarve, sqliteStore }, db, gateway)), state, gateway);
  });
}
