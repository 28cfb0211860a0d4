import { invalid } from '../checks.js';
import { isDatabaseFault } from './database-errors.js';

/** What {@link pgTransaction} needs of a `pg.PoolClient`. */
interface PooledConnection {
  query(sql: string): Promise<unknown>;
  release(destroy?: boolean): void;
  on(event: 'error', listener: () => void): unknown;
  off(event: 'error', listener: () => void): unknown;
}

/** A `pg.Pool`. The second signature lets the compiler find the first among the overloads of `pg`. */
interface Pool<T> {
  connect(): Promise<T>;
  connect(callback: never): unknown;
}

/** An intersection, because from a plain function type the compiler infers `T` only after it has typed the handlers. */
type PgTransaction<T> = ((work: (connection: T) => Promise<void>) => Promise<void>) & { readonly name: string };

/** The connections behind query builders. */
const drivers = new WeakMap<object, PooledConnection>();

/** Returns the `transaction` option of a read model or projection, for a pool of the `pg` package. */
export function pgTransaction<T extends PooledConnection>(pool: Pool<T>): PgTransaction<T>;
/**
 * The same for a query builder, such as Drizzle or Kysely. Handlers get what `wrap` builds on each transaction's
 * connection, and are checked as if they used that connection themselves.
 */
export function pgTransaction<T extends PooledConnection, B extends object>(
  pool: Pool<T>,
  wrap: (connection: T) => B,
): PgTransaction<B>;
export function pgTransaction<T extends PooledConnection>(
  pool: Pool<T>,
  wrap?: (connection: T) => object,
): PgTransaction<object> {
  if (wrap !== undefined && typeof wrap !== 'function') throw invalid('wrap', 'must be a function');
  return async (work) => {
    const connection = await pool.connect();
    // Without a listener, pg ends the process when the connection is lost. The next statement fails anyway.
    const ignore = () => undefined;
    connection.on('error', ignore);
    const { lent, revoke } = lend(connection);
    const release = () => {
      connection.off('error', ignore);
      connection.release();
    };
    try {
      await connection.query('BEGIN');
      // A second layer, so that a builder that keeps the method `query` does not bypass the handlers' guard.
      const handed = wrap ? wrap(lend(lent).lent) : lent;
      if (wrap) drivers.set(handed, lent);
      await work(handed).finally(revoke);
      await connection.query('COMMIT');
    } catch (error) {
      // A connection to a server that has become a standby must not be used again.
      if (isDatabaseFault(error)) connection.release(true);
      else await connection.query('ROLLBACK').then(release, () => connection.release(true));
      throw error;
    }
    release();
  };
}

/**
 * Returns the connection behind a query builder of {@link pgTransaction}, or else its argument.
 *
 * @internal
 */
export function driverOf(connection: unknown): unknown {
  return drivers.get(connection as object) ?? connection;
}

/** Part of a failed handler may still be running. Its statements must not reach the connection's next user. */
function lend<T extends PooledConnection>(connection: T): { lent: T; revoke: () => void } {
  let isRevoked = false;
  const own = {
    query: (...parameters: [string]) =>
      isRevoked ? Promise.reject(new Error('the transaction has ended')) : connection.query(...parameters),
  };
  const holder = (name: string | symbol) => (name === 'query' ? own : connection);
  const lent = new Proxy(connection, {
    get: (_, name): unknown => Reflect.get(holder(name), name),
    set: (_, name, value) => Reflect.set(holder(name), name, value),
  });
  return { lent, revoke: () => (isRevoked = true) };
}
