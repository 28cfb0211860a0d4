// node projection.mjs PACKAGE TARGETS DATABASE_URL: projects the logs shop-* into PostgreSQL up to their heads, and prints each
// event that it applies. PACKAGE is a built client/typescript: a released one for `store`, the current one for ReleasedDataTest.
import { createRequire } from 'node:module';
import { resolve } from 'node:path';

const [directory, targets, connectionString] = process.argv.slice(2);
const require = createRequire(resolve(directory, 'package.json'));
const { CHECKPOINT_DDL, VarveClient } = require('varve-client');
const { Pool } = require('pg');

const pool = new Pool({ connectionString });
await pool.query(`${CHECKPOINT_DDL}; CREATE TABLE IF NOT EXISTS line (log text, version bigint)`);

const client = new VarveClient({ targets });
const projection = client.projection('lines', {
  logPrefix: 'shop-',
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
for (const log of ['shop-a', 'shop-b']) await projection.waitFor(await client.log(log).head(), { log });
stop.abort();
await running;
client.close();

for (const { log, version } of (await pool.query('SELECT log, version FROM line')).rows) console.log(`row ${log}@${version}`);
await pool.end();
