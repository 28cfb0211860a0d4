import { randomUUID } from 'node:crypto';
import { invalid } from '../checks.js';
import { VarveError } from '../errors.js';
import type { ProjectionOptions } from './types.js';

/** Creates the table of all projections' checkpoints, in PostgreSQL or SQLite. */
export const CHECKPOINT_DDL = `CREATE TABLE IF NOT EXISTS varve_log_checkpoint (
  projection   VARCHAR(100) NOT NULL,
  log          VARCHAR(128) NOT NULL,
  log_identity VARCHAR(36)  NOT NULL,
  log_position BIGINT       NOT NULL,
  PRIMARY KEY (projection, log)
)`;

/** @internal */
export interface Checkpoint {
  identity: string;
  position: bigint;
}

/** @internal */
export function positionIn(log: string, identity: string, stored: Checkpoint | undefined): bigint {
  if (stored && stored.identity !== identity) {
    const message = `the log ${log} was restored or replaced since its checkpoint; delete its rows and its checkpoint`;
    throw new VarveError('LOG_IDENTITY_MISMATCH', message);
  }
  if (stored && stored.position < 0n) {
    const message = `a handler has committed part of a batch of the log ${log}; delete its rows and its checkpoint`;
    throw new VarveError('FAILED_PRECONDITION', message);
  }
  return stored?.position ?? 0n;
}

/**
 * A projection's checkpoints, in the application's transactions. Statements have literals, because drivers differ in
 * their placeholders.
 *
 * @internal
 */
export class Checkpoints<T> {
  private readonly projection: string;

  constructor(
    name: string,
    private readonly options: ProjectionOptions<T>,
  ) {
    this.projection = literal('name', name, 100);
  }

  /** Without a real transaction, a failure would apply events twice or not at all. */
  async checkTransactions(): Promise<void> {
    const probe = `_${randomUUID()}`;
    const rollBack = new Error('testing the rollback');
    const write = (connection: T) => this.lock(connection, probe, randomUUID());
    const wasKept = async () => {
      const sql = `DELETE FROM varve_log_checkpoint ${this.where(probe)}`;
      return (await this.transact((connection) => this.returning(connection, sql))).size > 0;
    };
    await this.transact((connection) => write(connection).then(() => Promise.reject(rollBack))).catch(
      (error: unknown) => {
        if (error !== rollBack) throw error;
      },
    );
    if (await wasKept()) throw invalid('transaction', 'does not roll back when its work fails; use one connection');
    await this.transact(write);
    if (!(await wasKept())) throw invalid('transaction', 'does not commit');
  }

  load(only?: string): Promise<Map<string, Checkpoint>> {
    const where = only ? this.where(only) : `WHERE projection = ${this.projection}`;
    const sql = `SELECT log, log_identity, log_position FROM varve_log_checkpoint ${where}`;
    return this.transact((connection) => this.select(connection, sql));
  }

  /** Applies the events after `after` and up to `to` that the stored checkpoint has not passed, and returns it. */
  advance(
    log: string,
    identity: string,
    [after, to]: [bigint, bigint],
    apply: (connection: T, stored: bigint) => Promise<void>,
  ): Promise<bigint> {
    return this.transact(async (connection) => {
      const stored = await this.lock(connection, log, identity);
      // Otherwise the database has lost transactions, or another instance is ahead.
      const applies = after <= stored && stored < to;
      if (applies) await apply(connection, stored);
      const position = applies ? to : stored;
      // Last, so that it fails if a handler has swallowed an error that aborted the transaction.
      const sql = `UPDATE varve_log_checkpoint SET log_position = ${position} ${this.where(log)} AND log_position = ${~stored}`;
      if ((await this.returning(connection, sql)).size > 0) return position;
      throw new VarveError('FAILED_PRECONDITION', 'a handler must not commit or roll back; it may use savepoints');
    });
  }

  /** Makes the position negative until the transaction's end, which exposes a handler's commit or rollback. */
  private async lock(connection: T, log: string, identity: string): Promise<bigint> {
    const rows = await this.returning(
      connection,
      `INSERT INTO varve_log_checkpoint (projection, log, log_identity, log_position)
       VALUES (${this.projection}, ${literal('log', log, 128)}, '${identity}', -1)
       ON CONFLICT (projection, log) DO UPDATE SET log_position = -1 - varve_log_checkpoint.log_position`,
    );
    const row = rows.get(log);
    if (!row) throw invalid('query', "must return a statement's rows");
    return positionIn(log, identity, { ...row, position: ~row.position });
  }

  private where(log: string): string {
    return `WHERE projection = ${this.projection} AND log = ${literal('log', log, 128)}`;
  }

  private returning(connection: T, sql: string): Promise<Map<string, Checkpoint>> {
    return this.select(connection, `${sql} RETURNING log, log_identity, log_position`);
  }

  private async select(connection: T, sql: string): Promise<Map<string, Checkpoint>> {
    const rows = await (this.options.query ?? queryLikePg)(connection, sql);
    if (!('map' in Object(rows))) throw invalid('query', "must return a statement's rows as an array");
    // By order, because some libraries rename columns.
    const values = rows.map((row) => Object.values(row) as [string, string, string | number | bigint]);
    return new Map(values.map(([log, identity, position]) => [log, { identity, position: BigInt(position) }]));
  }

  /** Trusts only what `work` did, whatever the application's function returns, wraps or swallows. */
  private async transact<R>(work: (connection: T) => Promise<R>): Promise<R> {
    let outcome: Promise<R> | undefined;
    try {
      await this.options.transaction(async (connection) => {
        await (outcome = work(connection));
      });
    } catch (error) {
      await outcome;
      throw error;
    }
    if (!outcome) throw invalid('transaction', 'must call and await its argument');
    return outcome;
  }
}

async function queryLikePg(connection: unknown, sql: string): Promise<object[]> {
  const { rows } = await (connection as { query(sql: string): Promise<{ rows?: object[] }> }).query(sql);
  if (!rows) throw invalid('query', 'is required, because connection.query(sql) does not return { rows }');
  return rows;
}

function literal(field: string, name: unknown, longest: number): string {
  if (typeof name === 'string' && /^[\w.-]+$/.test(name) && name.length <= longest) return `'${name}'`;
  throw invalid(field, `must have 1 to ${longest} characters of A-Za-z0-9._-`);
}
