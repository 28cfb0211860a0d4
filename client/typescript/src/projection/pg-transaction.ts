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

/** Returns the `transaction` option of a read model or projection, for a pool of the `pg` package. */
export function pgTransaction<T extends PooledConnection>(pool: Pool<T>): PgTransaction<T> {
  return async (work) => {
    const connection = await pool.connect();
    // Without a listener, pg ends the process when the connection is lost. The next statement fails anyway.
    const ignore = () => undefined;
    connection.on('error', ignore);
    try {
      await connection.query('BEGIN');
      await work(connection);
      await connection.query('COMMIT');
    } catch (error) {
      // Closing rolls back, and stops the statements of a handler that is still running.
      connection.release(true);
      throw error;
    }
    connection.off('error', ignore);
    connection.release();
  };
}
