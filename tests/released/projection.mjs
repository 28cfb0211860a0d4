// node projection.mjs PACKAGE TARGETS DATABASE_URL VARIANT: runs a projection into PostgreSQL up to its logs' heads, and prints each
// event that it applies. PACKAGE is a built client/typescript: a released one for `store`, the current one for ReleasedDataTest.
// The variant `prefix` reads all events of the logs shop-*. `filter` and `other-filter` select the same events of the log `carts`.
import { createRequire } from 'node:module';
import { resolve } from 'node:path';

const [directory, targets, connectionString, variant] = process.argv.slice(2);
const require = createRequire(resolve(directory, 'package.json'));
const { CHECKPOINT_DDL, VarveClient } = require('varve-client');
const { Pool } = require('pg');

const pool = new Pool({ connectionString });
await pool.query(`${CHECKPOINT_DDL}; CREATE TABLE IF NOT EXISTS line (log text, version bigint)`);

const filter = { anyOf: [{ types: variant === 'filter' ? ['Sold'] : ['Sold', 'Refunded'] }], sourcePrefixes: ['cart'] };
const [logs, selection] = variant === 'prefix' ? [['shop-a', 'shop-b'], { logPrefix: 'shop-' }] : [['carts'], { filter }];

const client = new VarveClient({ targets, log: logs[0], onWarning: ({ message }) => console.log(`warning: ${message}`) });
const projection = client.projection('lines', {
  ...selection,
  async transaction(work) {
    const connection = await pool.connect();
    try {
      await connection.query('BEGIN');
      await work(connection);
      await connection.query('COMMIT');
    } catch (error) {
      connection.release(true);
      throw error;
    }
    connection.release();
  },
  async handler({ version }, connection, log) {
    await connection.query('INSERT INTO line VALUES ($1, $2)', [log, version]);
    console.log(`applied ${log}@${version}`);
  },
});
const stop = new AbortController();
const running = projection.run({ signal: stop.signal });
for (const log of logs) await projection.waitFor(await client.log(log).head(), { log });
stop.abort();
await running;
client.close();

for (const { log, version } of (await pool.query('SELECT log, version FROM line')).rows) console.log(`row ${log}@${version}`);
await pool.end();
