import { hasProperty, invalid } from '../checks.js';
import { clock } from '../clock.js';
import type { VarveError } from '../errors.js';
import { driverOf } from './pg-transaction.js';
import { type Database, inTurn, type Turn, waitForEnd, writes } from './turns.js';
import type { ReadModelOptions } from './types.js';

/** @internal */
export interface Transaction<T> {
  /** Throws once the transaction has ended, because some libraries would commit each later statement. */
  connection(): T;
  /** Runs a statement. Values are in column order, because some libraries rename columns. */
  rows(sql: string): Promise<string[][]>;
  /** Identifies a PostgreSQL transaction. */
  key?: string;
}

/** The open PostgreSQL transactions of this process's read models. */
const open = new Map<string, { owner: { refusal?: VarveError }; turn: Turn }>();

/**
 * Runs a read model's work in the application's transactions, and refuses those that cannot be trusted.
 *
 * @internal
 */
export class Transactions<T> {
  /** Permanent, because the connection may show uncommitted checkpoints from then on. */
  refusal?: VarveError;
  private readonly database: Database;

  constructor(private readonly options: Pick<ReadModelOptions<T, never>, 'transaction' | 'query'>) {
    this.database = { transaction: options.transaction };
  }

  refuse(reason: string): VarveError {
    return (this.refusal = invalid('transaction', reason));
  }

  /** Work with a deadline must only read. */
  run<R>(work: (transaction: Transaction<T>) => Promise<R>, deadline?: number): Promise<R> {
    return inTurn(this.database, deadline, (turn) =>
      this.transact(async (transaction) => {
        await this.claim(transaction, turn);
        return work(transaction);
      }),
    );
  }

  /** Never abandons its transaction, because the caller may use the same connection next. */
  poll(sql: string, deadline: number): Promise<string[][]> {
    return this.run(async (transaction) => {
      if (!this.database.isPostgres) return transaction.rows(sql);
      const millis = Math.max(1, Math.ceil(deadline - clock.now()));
      const before = await select(
        transaction,
        `current_setting('lock_timeout'), set_config('lock_timeout', '${millis}', true)`,
      );
      const rows = await transaction.rows(sql);
      // This may be a savepoint in the caller's transaction, which would keep the setting.
      await select(transaction, `set_config('lock_timeout', '${before}', true)`);
      return rows;
    }, deadline);
  }

  /** Runs an UPDATE or DELETE, and returns a receipt for `confirm` if a row matched. */
  async write(transaction: Transaction<T>, sql: string): Promise<string[] | undefined> {
    const ids = this.database.isPostgres ? 'txid_current() AS top, CAST(xmin AS TEXT) AS own' : '1';
    return (await transaction.rows(`${sql} RETURNING ${ids}`))[0];
  }

  /** Returns a number that a handler's first write in this transaction raises. */
  async countWrites(transaction: Transaction<T>): Promise<number> {
    const tables = "(SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND mode = 'RowExclusiveLock')";
    return Number(await select(transaction, this.database.isPostgres ? tables : 'total_changes()'));
  }

  /** Whether a handler has committed or rolled back. Only PostgreSQL can tell. */
  async hasEnded(transaction: Transaction<T>): Promise<boolean> {
    return transaction.key !== undefined && transaction.key !== (await identify(transaction));
  }

  /** Refuses a write that was only a savepoint in a transaction that is still open. */
  async confirm(receipt: string[]): Promise<void> {
    if (await (this.database.isPostgres ? this.isOpenInPostgres(receipt) : this.isOpenInSqlite()))
      throw this.refuse('does not commit: it is only a savepoint, because its connection was already in a transaction');
  }

  /** A write in a savepoint has an id of its own. */
  private async isOpenInPostgres([top = '', own = '']: string[]): Promise<boolean> {
    if (BigInt.asUintN(32, BigInt(top)) === BigInt(own)) return false;
    return (await this.run((transaction) => select(transaction, `txid_status(${top})`))) === 'in progress';
  }

  /** SQLite has no transaction ids, but resets `defer_foreign_keys` whenever a transaction really ends. */
  private isOpenInSqlite(): Promise<boolean> {
    const swap = (value: string) =>
      this.transact(async (transaction) => {
        // Some libraries throw after a statement that has no result, and a hosted SQLite may forbid pragmas.
        const attempt = (sql: string) => transaction.rows(sql).catch(() => undefined);
        const before = await attempt('SELECT * FROM pragma_defer_foreign_keys');
        await attempt(`PRAGMA defer_foreign_keys = ${value}`);
        return before?.[0]?.[0] ?? value;
      });
    // One turn, so that no other read model changes the setting in between.
    return inTurn(this.database, undefined, async () => {
      await swap('1');
      // Both values must survive, because the application may set one itself.
      for (const value of ['0', '1', '0']) if ((await swap(value)) === value) return false;
      return true;
    });
  }

  /** Trusts only what `work` did, whatever the application's function returns, wraps, repeats or swallows. */
  private async transact<R>(work: (transaction: Transaction<T>) => Promise<R>): Promise<R> {
    if (this.refusal) throw this.refusal;
    const notAwaited = () => invalid('transaction', 'must call and await its argument');
    let outcome: Promise<R> | undefined;
    let attempt: AbortController | undefined;
    try {
      await this.options.transaction(async (connection) => {
        attempt?.abort();
        attempt = new AbortController();
        await (outcome = work(this.until(attempt.signal, connection)));
      });
    } catch (error) {
      attempt?.abort(error);
      await outcome;
      throw error;
    }
    if (!outcome) throw notAwaited();
    attempt?.abort(notAwaited());
    return outcome;
  }

  private until(ended: AbortSignal, connection: T): Transaction<T> {
    return {
      connection() {
        ended.throwIfAborted();
        return connection;
      },
      rows: async (sql) => {
        ended.throwIfAborted();
        const rows = await (this.options.query ?? queryLikePg)(connection, sql);
        ended.throwIfAborted();
        if (!hasProperty(rows, 'map')) throw invalid('query', "must return a statement's rows as an array");
        return rows.map((row) => Object.values(row).map(String));
      },
    };
  }

  /** Refuses a transaction that another read model is in, before anything is written. */
  private async claim(transaction: Transaction<T>, turn: Turn): Promise<void> {
    this.database.connection = transaction.connection();
    this.database.isPostgres ??= (await select(transaction, 'CAST(1 = 1 AS TEXT)')) === 'true';
    if (!this.database.isPostgres) return;
    // One object can stand for many connections, and the reverse, so only the database can tell.
    const key = (transaction.key = await identify(transaction));
    const other = open.get(key);
    if (!other) {
      open.set(key, { owner: this, turn });
      void turn.ended.then(() => open.delete(key));
    } else if (other.owner !== this && (writes(turn) || writes(other.turn))) {
      const refusal = this.refuse('shares its connection with another read model; give each its own, or use a pool');
      other.owner.refusal = refusal;
      // Throwing now would roll back the owner's batch halfway.
      await waitForEnd(other.turn, turn.deadline);
      throw refusal;
    }
    if (writes(turn) && (await this.hasEnded(transaction)))
      throw this.refuse(
        'does not roll back: its statements commit singly; run them on one connection that is not shared',
      );
  }
}

function identify(transaction: Transaction<unknown>): Promise<string> {
  return select(transaction, "concat(pg_backend_pid(), ' ', now())");
}

async function select(transaction: Transaction<unknown>, expression: string): Promise<string> {
  const value = (await transaction.rows(`SELECT ${expression} AS result`))[0]?.[0];
  if (value === undefined) throw invalid('query', "must return a statement's rows");
  return value;
}

async function queryLikePg(connection: unknown, sql: string): Promise<object[]> {
  const own = driverOf(connection) as { query?(sql: string): Promise<unknown> };
  const { rows } = (typeof own.query === 'function' ? await own.query(sql) : {}) as { rows?: object[] };
  if (!rows) throw invalid('query', 'is required, because connection.query(sql) does not return { rows }');
  return rows;
}
