import { randomUUID } from 'node:crypto';
import { invalid } from '../checks.js';
import { VarveError } from '../errors.js';
import type { Transaction, Transactions } from './transactions.js';

/** Creates the table of all read models' checkpoints, in PostgreSQL or SQLite. */
export const CHECKPOINT_DDL = `CREATE TABLE IF NOT EXISTS varve_log_checkpoint (
  projection   VARCHAR(100) NOT NULL,
  log          VARCHAR(128) NOT NULL,
  log_identity VARCHAR(36)  NOT NULL,
  log_position BIGINT       NOT NULL,
  PRIMARY KEY (projection, log)
)`;
/** Matches the row with which a starting instance tests its transactions. */
export const IS_PROBE = "log_position = -1 AND SUBSTR(log, 1, 1) = '_'";
const SELECT = 'SELECT log, log_identity, log_position FROM varve_log_checkpoint';

/** @internal */
export interface Checkpoint {
  identity: string;
  position: bigint;
}

/** @internal */
export function positionIn(log: string, identity: string, stored: Checkpoint | undefined): bigint {
  if (stored && stored.identity !== identity) {
    const message = `the log ${log} was restored or replaced since its checkpoint; delete its rows and its checkpoint, or raise the read model's generation`;
    throw new VarveError('LOG_IDENTITY_MISMATCH', message);
  }
  if (stored && stored.position < 0n) {
    const message = `a handler has committed part of a batch of the log ${log}; delete its rows and its checkpoint`;
    throw new VarveError('FAILED_PRECONDITION', message);
  }
  return stored?.position ?? 0n;
}

/** Stands for a position that confirms no wait, not even for position 0. */
export const UNKNOWN = -1n;

/**
 * Returns `UNKNOWN` where `positionIn` would throw, or if the checkpoints could not be read.
 *
 * @internal
 */
export function usablePosition(
  checkpoints: ReadonlyMap<string, Checkpoint> | undefined,
  log: string,
  identity: string | undefined,
): bigint {
  const stored = checkpoints?.get(log);
  if (!stored) return checkpoints ? 0n : UNKNOWN;
  return stored.identity === identity && stored.position >= 0n ? stored.position : UNKNOWN;
}

/** Tables in an unknown state are behind even an empty log. */
export function lagOf(head: bigint, applied: bigint): bigint {
  if (applied === UNKNOWN) return head || 1n;
  return head > applied ? head - applied : 0n;
}

/**
 * A read model's checkpoints, in the application's transactions. Statements have literals, because drivers differ in
 * their placeholders.
 *
 * @internal
 */
export class Checkpoints<T> {
  /** The read model's name, as a literal. */
  readonly projection: string;

  constructor(
    name: string,
    private readonly transactions: Transactions<T>,
  ) {
    this.projection = literal('name', name, 100);
  }

  /** Without a real transaction, a failure would apply events twice or not at all. */
  async checkTransactions(): Promise<void> {
    const probe = `_${randomUUID()}`;
    const rollBack = new Error('testing the rollback');
    const { transactions } = this;
    const write = (transaction: Transaction<T>) => this.lock(transaction, probe, randomUUID());
    const remove = (transaction: Transaction<T>) =>
      transactions.write(transaction, `DELETE FROM varve_log_checkpoint ${this.where(probe)}`);
    try {
      await transactions.run((transaction) => write(transaction).then(() => Promise.reject(rollBack)));
    } catch (error) {
      if (error !== rollBack) throw error;
    }
    if (await transactions.run(remove)) throw transactions.refuse('does not roll back when its work fails');
    await transactions.run(write);
    const receipt = await transactions.run(remove);
    if (!receipt) throw transactions.refuse('does not commit');
    await transactions.confirm(receipt);
  }

  async load(only?: string): Promise<Map<string, Checkpoint>> {
    return byLog(await this.transactions.run((transaction) => transaction.rows(this.select(only))));
  }

  async poll(deadline: number, only?: string): Promise<Map<string, Checkpoint>> {
    return byLog(await this.transactions.poll(this.select(only), deadline));
  }

  /**
   * Runs work while it has locked a log's checkpoint, and stores the position that the work returns.
   *
   * @param first runs in the same transaction, before the lock
   */
  async advance(
    log: string,
    identity: string,
    work: (transaction: Transaction<T>, stored: bigint) => Promise<bigint>,
    first?: (transaction: Transaction<T>) => Promise<unknown>,
  ): Promise<bigint> {
    const { position, receipt } = await this.transactions.run(async (transaction) => {
      await first?.(transaction);
      const stored = await this.lock(transaction, log, identity);
      const position = await work(transaction, stored);
      // Last, so that it fails if a handler has swallowed an error that aborted the transaction.
      const sql = `UPDATE varve_log_checkpoint SET log_position = ${position} ${this.where(log)} AND log_position = ${~stored}`;
      const receipt = await this.transactions.write(transaction, sql);
      if (receipt) return { position, receipt };
      // If the statements since a rollback have committed singly, so does this mark, which prevents a retry.
      await this.lock(transaction, log, identity);
      throw new VarveError('FAILED_PRECONDITION', 'a handler must not commit or roll back; it may use savepoints');
    });
    await this.transactions.confirm(receipt);
    // The application's function may have swallowed the error of a failed commit.
    if (positionIn(log, identity, (await this.load(log)).get(log)) < position)
      throw new VarveError('FAILED_PRECONDITION', 'the transaction was rolled back without an error');
    return position;
  }

  /** Makes the position negative until the transaction's end, which exposes a handler's commit or rollback. */
  private async lock(transaction: Transaction<T>, log: string, identity: string): Promise<bigint> {
    const rows = await transaction.rows(
      `INSERT INTO varve_log_checkpoint (projection, log, log_identity, log_position)
       VALUES (${this.projection}, ${literal('log', log, 128)}, '${identity}', -1)
       ON CONFLICT (projection, log) DO UPDATE SET log_position = -1 - varve_log_checkpoint.log_position
       RETURNING log, log_identity, log_position`,
    );
    const row = byLog(rows).get(log);
    if (!row) throw invalid('query', "must return a statement's rows");
    return positionIn(log, identity, { ...row, position: ~row.position });
  }

  private select(only: string | undefined): string {
    return `${SELECT} ${only ? this.where(only) : `WHERE projection = ${this.projection}`}`;
  }

  private where(log: string): string {
    return `WHERE projection = ${this.projection} AND log = ${literal('log', log, 128)}`;
  }
}

function byLog(rows: string[][]): Map<string, Checkpoint> {
  return new Map(
    (rows as [string, string, string][]).map(([log, identity, position]) => [
      log,
      { identity, position: BigInt(position) },
    ]),
  );
}

function literal(field: string, name: unknown, longest: number): string {
  if (typeof name === 'string' && /^[\w.-]+$/.test(name) && name.length <= longest) return `'${name}'`;
  throw invalid(field, `must have 1 to ${longest} characters of A-Za-z0-9._-`);
}
