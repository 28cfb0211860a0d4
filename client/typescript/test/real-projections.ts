// Projections from a fresh cluster into PostgreSQL and SQLite: node real-projections.js TARGETS
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { after, before, test, type TestContext } from 'node:test';
import type pg from 'pg';
import { hasCode, type Projection, type ProjectionOptions, Timer, VarveClient, type VarveError } from '../src/index.js';
import { until } from './mock-node.js';
import { createTables, intoLines, lines, pool } from './postgres.js';
import { type Sqlite, withSqlite } from './sqlite.js';

const warnings: string[] = [];
const onWarning = ({ message }: VarveError) => warnings.push(message);
const client = new VarveClient({ targets: process.argv[2] ?? '', timeoutMs: 60_000, onWarning });
before(createTables);
after(() => client.close());

async function logWith(name: string, ...sources: string[]) {
  await client.logs.create(name);
  await client.log(name).append(sources.map((source) => ({ source, type: 'T' })));
  return client.log(name);
}

function start(t: TestContext, options: Partial<ProjectionOptions<pg.PoolClient>>) {
  return runDuring(t, client.projection('p', { ...intoLines, ...options }));
}

function runDuring(t: TestContext, projection: Projection<pg.PoolClient>) {
  const stop = new AbortController();
  const running = projection.run(stop);
  t.after(() => {
    stop.abort();
    return running;
  });
  return projection;
}

test('a handler that swallows an error of the database holds up only its log, until the event is erased', async (t) => {
  const first = await logWith('poison.1', 'a', 'a', 'b', 'c');
  const projection = start(t, {
    logPrefix: 'poison.',
    async handler(event, connection, log) {
      await intoLines.handler(event, connection, log);
      if (event.source === 'b') await connection.query('SELECT 1 / 0').catch(() => undefined);
    },
  });

  await projection.waitFor(2n, { log: first.name });
  await (await logWith('poison.2', 'd')).append(Timer.after(60_000, 't', { source: 'd', type: 'T' }));
  await projection.waitFor(2n, { log: 'poison.2' });
  assert.deepEqual(await lines('poison.'), ['a1', 'a2', 'd1']);
  await until(() => warnings.some((warning) => /poison.1 after position 2.*aborted/.test(warning)));
  await assert.rejects(projection.waitFor(3n, { log: first.name, timeoutMs: 1 }), ({ code, cause }: VarveError) => {
    return code === 'DEADLINE_EXCEEDED' && cause instanceof Error;
  });

  for (const source of ['a', 'b']) await first.erasures.erase({ source }, { reason: 'asked' });
  await projection.waitFor(await first.head(), { log: first.name });
  assert.deepEqual([await lines('poison.'), projection.failures.size], [['c1', 'd1'], 0]);
});

test("a replaced log's checkpoint is a failure until it is deleted", async (t) => {
  await logWith('replaced', 'a');
  await pool.query("INSERT INTO varve_log_checkpoint VALUES ('p', 'replaced', gen_random_uuid(), 1)");
  const projection = start(t, { log: 'replaced' });

  await until(() => hasCode(projection.failures.get('replaced'), 'LOG_IDENTITY_MISMATCH'));
  await assert.rejects(projection.waitFor(1n, { timeoutMs: 1 }), { code: 'DEADLINE_EXCEEDED' });
  await pool.query("DELETE FROM varve_log_checkpoint WHERE log = 'replaced'");

  await projection.waitFor(1n);
});

test('expired events are a failure without their handler', async (t) => {
  await (await logWith('expired', 'a', 'a', 'a')).rules.trim('a', 2n);
  const failing = start(t, { log: 'expired' });
  await until(() => hasCode(failing.failures.get('expired'), 'EVENTS_GONE'));

  const markers: bigint[] = [];
  await start(t, { log: 'expired', onMissing: ({ position }) => markers.push(position) }).waitFor(3n);

  assert.deepEqual([await lines('expired'), markers], [['a3'], [2n]]);
});

test("a handler's rollback loses nothing, and its commit applies nothing twice", async (t) => {
  const log = await logWith('ended', 'first');
  const statements = new Map([
    ['b', 'ROLLBACK; BEGIN'],
    ['d', 'COMMIT; BEGIN; SELECT 1 / 0'],
  ]);
  const projection = start(t, {
    log: log.name,
    async handler(event, connection) {
      const statement = statements.get(event.source);
      statements.delete(event.source);
      if (statement) await connection.query(statement);
      await intoLines.handler(event, connection, log.name);
    },
  });
  await projection.waitFor(1n);

  await logWith(log.name, 'a', 'b');
  await client.projection('p', { ...intoLines, log: log.name }).waitFor(3n);
  await logWith(log.name, 'c', 'd');

  await until(() => String(projection.failures.get(log.name)).includes('committed part of a batch'));
  assert.deepEqual(await lines(log.name), ['a1', 'b1', 'c1', 'first1']);
});

test('an instance that waits for a locked checkpoint says so', async (t) => {
  await logWith('locked', 'a');
  await intoLines.transaction(async (connection) => {
    await connection.query("INSERT INTO varve_log_checkpoint VALUES ('p', 'locked', '', 0)");
    const projection = start(t, { log: 'locked' });
    await until(() => hasCode(projection.failures.get('locked'), 'DEADLINE_EXCEEDED'));
  });
});

test('what is no transaction is refused, and a missing or dropped log ends its projection', async () => {
  const run = <T>(options: ProjectionOptions<T>) => client.projection('refused', options).run();
  const handler = () => undefined;
  await logWith('dropped', 'a');

  await assert.rejects(run<pg.Pool>({ handler, transaction: (work) => work(pool) }), /does not roll back/);
  await assert.rejects(run({ handler, transaction: () => Promise.resolve() }), /must call and await/);
  await assert.rejects(run({ ...intoLines, log: 'typo' }), { code: 'LOG_NOT_FOUND' });
  await assert.rejects(run({ ...intoLines, log: 'dropped', handler: () => client.logs.drop('dropped') }), {
    code: 'LOG_NOT_FOUND',
  });
});

async function connect(t: TestContext): Promise<pg.PoolClient> {
  const connection = await pool.connect();
  t.after(() => connection.release(true));
  return connection;
}

function transactionOn<T extends { query(sql: string): Promise<unknown> }>(
  connection: T,
  [begin, commit, rollback] = ['BEGIN', 'COMMIT', 'ROLLBACK'],
): ProjectionOptions<T>['transaction'] {
  const run = async (statements: string) => {
    for (const sql of statements.split(';')) await connection.query(sql);
  };
  return async (work) => {
    await run(begin);
    try {
      await work(connection);
      await run(commit);
    } catch (error) {
      await run(rollback);
      throw error;
    }
  };
}

function on(connection: pg.PoolClient, statements?: [string, string, string]): typeof intoLines {
  return { ...intoLines, transaction: transactionOn(connection, statements) };
}

test('a savepoint is refused, unless its transaction commits', async (t) => {
  const { name: log } = await logWith('savepoint', 'a');
  const connection = await connect(t);
  await connection.query('BEGIN');
  const nested = client.projection('p', { ...on(connection, ['SAVEPOINT s', 'RELEASE s', 'ROLLBACK TO s']), log });

  await assert.rejects(nested.run(), /only a savepoint/);
  assert.match(String(nested.failures.get('')), /only a savepoint/);

  await start(t, { ...on(await connect(t), ['BEGIN; SAVEPOINT s', 'COMMIT', 'ROLLBACK']), log }).waitFor(1n);
  assert.deepEqual(await lines(log), ['a1']);
});

test('a shared connection is refused without splitting a batch', async (t) => {
  const { name: log } = await logWith('shared', 'a', 'b');
  const options = { ...on(await connect(t)), log };
  let second: Promise<void> | undefined;
  const first = client.projection('first', {
    ...options,
    async handler(event, connection) {
      second ??= assert.rejects(client.projection('second', options).run(), /shares its connection/);
      // The connection alternates between the two projections' statements.
      for (let i = 0; i < 5; i++) await connection.query('SELECT 1');
      await intoLines.handler(event, connection, log);
    },
  });

  await assert.rejects(first.run(), /shares its connection/);
  await second;
  assert.deepEqual(await lines(log), ['a1', 'b1']);
});

test('no handler starts after its transaction has rejected', async (t) => {
  const { name: log } = await logWith('rejected', 'a', 'b');
  const { transaction } = on(await connect(t));
  let fail: (error: Error) => void;
  let current: Promise<unknown>;
  let calls = 0;
  const projection = start(t, {
    log,
    transaction: (work) =>
      (current = transaction((connection) =>
        Promise.race([work(connection), new Promise<void>((_, reject) => (fail = reject))]),
      )),
    async handler(event, connection) {
      await intoLines.handler(event, connection, log);
      if (calls++ > 0) return;
      fail(new Error('timed out'));
      await assert.rejects(current);
    },
  });

  await projection.waitFor(2n);
  assert.deepEqual(await lines(log), ['a1', 'b1']);
});

test('a failed commit that the transaction function swallows is retried', async (t) => {
  const { name: log } = await logWith('swallowed', 'a');
  await pool.query('CREATE TABLE deferred (n int UNIQUE INITIALLY DEFERRED)');
  let calls = 0;
  const projection = start(t, {
    log,
    transaction: (work) =>
      intoLines.transaction(work).catch((error: unknown) => {
        if (!String(error).includes('duplicate key')) throw error;
      }),
    async handler(event, connection) {
      if (calls++ === 0) await connection.query('INSERT INTO deferred VALUES (1), (1)');
      await intoLines.handler(event, connection, log);
    },
  });

  await projection.waitFor(1n);
  assert.deepEqual(await lines(log), ['a1']);
});

test('rows that commit singly after a rollback are not applied again', async (t) => {
  const { name: log } = await logWith('singly', 'a');
  const projection = start(t, {
    log,
    handler: (event, connection) => connection.query('ROLLBACK').then(() => intoLines.handler(event, connection, log)),
  });

  await until(() => String(projection.failures.get(log)).includes('committed part of a batch'));
  assert.deepEqual(await lines(log), ['a1']);
});

test('a hung database is reported, and waits keep their timeout', async (t) => {
  const { name: log } = await logWith('hung', 'a', 'b');
  let hung = true;
  let begun = 0;
  const projection = client.projection<pg.PoolClient>('p', {
    ...intoLines,
    log,
    async transaction(work) {
      begun++;
      await until(() => !hung);
      return intoLines.transaction(work);
    },
  });
  const early = projection.waitFor(2n);

  runDuring(t, projection);
  await assert.rejects(projection.waitFor(1n, { timeoutMs: 1 }), { code: 'DEADLINE_EXCEEDED' });
  await assert.rejects(projection.waitFor(1n, { signal: AbortSignal.timeout(1) }), { code: 'ABORTED' });
  await until(() => hasCode(projection.failures.get(''), 'DEADLINE_EXCEEDED'));
  assert.deepEqual([begun, projection.lag.get(log)], [1, 2n]);
  hung = false;
  await early;
  assert.deepEqual([projection.failures.size, projection.lag.get(log)], [0, 0n]);
});

test('an unreachable cluster is a failure, but a wait needs only the database', async (t) => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const targets = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const cutOff = new VarveClient({ targets, timeoutMs: 100, onWarning });
  const projection = runDuring(t, cutOff.projection('p', intoLines));
  t.after(() => {
    cutOff.close();
    server.close();
  });

  await until(() => hasCode(projection.failures.get(''), 'UNAVAILABLE'));
  await pool.query("INSERT INTO varve_log_checkpoint VALUES ('cut-off', 'default', gen_random_uuid(), 1)");
  await cutOff.projection('cut-off', intoLines).waitFor(1n);
  assert.match(warnings.join(), /cut-off cannot check whether the log default was replaced/);
});

test('a client that has not used a log does not trust the checkpoint of another', async () => {
  await client.logs.create('unused');
  await pool.query("INSERT INTO varve_log_checkpoint VALUES ('p', 'unused', gen_random_uuid(), 1)");

  await assert.rejects(client.projection('p', { ...intoLines, log: 'unused' }).waitFor(1n), {
    code: 'LOG_IDENTITY_MISMATCH',
  });
});

test('waits poll independently', async () => {
  let begun = 0;
  const projection = client.projection<pg.PoolClient>('independent', {
    ...intoLines,
    async transaction(work) {
      begun++;
      await until(() => begun === 2);
      return intoLines.transaction(work);
    },
  });

  await Promise.all([projection.waitFor(0n), projection.waitFor(0n)]);
});

test("a wait times out on a lock, and leaves the caller's transaction unchanged", async (t) => {
  const connection = await connect(t);
  const projection = client.projection('nested', on(connection, ['SAVEPOINT s', 'RELEASE s', 'ROLLBACK TO s']));
  await connection.query("BEGIN; SET LOCAL lock_timeout = '1h'");

  await intoLines.transaction(async (migration) => {
    await migration.query('LOCK varve_log_checkpoint');
    await assert.rejects(projection.waitFor(1n, { timeoutMs: 50 }), ({ code, cause }: VarveError) => {
      return code === 'DEADLINE_EXCEEDED' && String(cause).includes('lock timeout');
    });
  });
  await projection.waitFor(0n);

  assert.deepEqual((await connection.query('SHOW lock_timeout')).rows, [{ lock_timeout: '1h' }]);
});

for (const [index, begin] of ['BEGIN', 'SAVEPOINT s', 'BEGIN; PRAGMA defer_foreign_keys = 1'].entries())
  test(`projections on one SQLite connection take turns with ${begin}`, () =>
    withSqlite(async (connection) => {
      const { name: log } = await logWith(`turns-${index}`, 'a', 'b');
      const transaction = transactionOn(connection, [begin, 'COMMIT', 'ROLLBACK']);
      let [open, maxOpen, handled] = [0, 0, 0];
      await Promise.all(
        ['first', 'second'].map((name) => {
          const projection = client.projection<Sqlite>(name, {
            log,
            handler: () => handled++,
            transaction(work) {
              maxOpen = Math.max(maxOpen, ++open);
              return transaction(work).finally(() => open--);
            },
          });
          const stop = new AbortController();
          return Promise.all([projection.run(stop), projection.waitFor(2n).finally(() => stop.abort())]);
        }),
      );

      assert.deepEqual([maxOpen, handled], [1, 4]);
    }));

test('a savepoint in an open SQLite transaction is refused, in a batch and at the start', () =>
  withSqlite(async (connection) => {
    const { name: log } = await logWith('sqlite-savepoint', 'a');
    const transaction = transactionOn(connection, ['SAVEPOINT s', 'RELEASE s', 'ROLLBACK TO s; RELEASE s']);
    const project = () => client.projection('p', { log, transaction, handler: () => undefined });
    const refused = (projection: Projection<Sqlite>) =>
      assert.rejects(projection.run({ signal: AbortSignal.timeout(60_000) }), /only a savepoint/);
    const projection = project();
    const ended = refused(projection);
    await projection.waitFor(1n);

    await connection.query('BEGIN');
    await logWith(log, 'b');

    await ended;
    await assert.rejects(projection.waitFor(2n), /only a savepoint/);
    await Promise.all([refused(project()), refused(project())]);
    assert.deepEqual((await connection.query('PRAGMA defer_foreign_keys')).rows, [{ defer_foreign_keys: 0 }]);
  }));

test('a generator handler, whose code would never run, is a failure', async (t) => {
  const { name: log } = await logWith('generator', 'a');
  const projection = start(t, {
    log,
    *handler(event) {
      yield event;
    },
  });

  await until(() => String(projection.failures.get(log)).includes('generator'));
});
