// The service of the model in deploy/tests/read-models, whose Instance describes the protocol.
import { createInterface } from 'node:readline';
import pg from 'pg';
import { eventType, pgTransaction, typeOnly, VarveClient } from '../src/index.js';
import { ReadModelTables } from '../src/projection/read-model-tables.js';

interface Release {
  name: string;
  tables: number;
  generation: number;
  refunds: 'UNKNOWN' | 'REGISTERED' | 'HANDLED';
  skipExpired: boolean;
  seededBug: boolean;
}

interface Applied {
  source: string;
  position: bigint;
  type: string;
  data: { product: string; amount: number };
}

const release = JSON.parse(process.env.RELEASE ?? '') as Release;
// A rebuild then keeps its checkpoint.
if (release.seededBug) ReadModelTables.prototype.reset = () => Promise.resolve(false);

const client = new VarveClient({ targets: process.env.VARVE_TARGET ?? '', timeoutMs: 60_000 });
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
pool.on('error', console.warn);

const declare = <N extends string>(name: N) => eventType(name, typeOnly<Applied['data']>());
const apply = ({ source, position, type, data }: Applied, sql: pg.PoolClient) =>
  sql.query('CALL apply($1, $2, $3, $4, $5, $6)', [release.tables, source, position, type, data.product, data.amount]);

const shop = client.readModel(release.name, {
  transaction: pgTransaction<pg.PoolClient>(pool),
  sources: ['product/', 'order/'],
  events: [declare('Priced'), declare('Ordered'), ...(release.refunds === 'UNKNOWN' ? [] : [declare('Refunded')])],
  generation: release.generation,
  park: false,
  on: { Priced: apply, Ordered: apply, ...(release.refunds === 'HANDLED' && { Refunded: apply }) },
  onErased: ({ source, position }, sql) =>
    apply({ source, position, type: 'Erased', data: { product: '', amount: 0 } }, sql),
  onReset: (sql) => sql.query('CALL empty($1)', [release.tables]),
  ...(release.skipExpired && { onMissing: () => undefined }),
});

function describe(error: unknown): string {
  return error instanceof Error && error.cause ? `${String(error)} < ${describe(error.cause)}` : String(error);
}

async function answer([request, position = '']: string[]): Promise<string> {
  if (request === 'lag') return String(shop.lag.get('default') ?? -1);
  if (request === 'failure') return [...shop.failures.values()].map(describe).join('; ');
  return shop.waitFor(BigInt(position), { timeoutMs: 1_000 }).then(() => 'current', describe);
}

const stop = new AbortController();
const running = shop.run({ signal: stop.signal }).catch(console.warn);
console.log('> started');
for await (const line of createInterface({ input: process.stdin }))
  console.log(`> ${(await answer(line.split(' '))).replaceAll('\n', ' ')}`);
stop.abort();
await running;
await pool.end();
client.close();
