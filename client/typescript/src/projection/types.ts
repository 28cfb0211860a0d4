import type { ErasureNotice, RecordedEvent } from '../events.js';
import type { Filter } from '../filters.js';

/** What a projection reads and writes. `T` is the connection or transaction object of your database library. */
export interface ProjectionOptions<T> {
  /** Runs `work` in a new transaction, on a connection that nothing else is using, and commits; if `work` rejects, it rolls back and rejects too. */
  transaction: (work: (connection: T) => Promise<void>) => Promise<unknown>;
  /** Applies an event on the connection, without committing or rolling back. If it throws, the event is retried, and holds up its log. */
  handler: (event: RecordedEvent, connection: T, log: string) => unknown;
  /** Deletes your copies of erased events. Without it, the first notice is a warning. */
  onErased?: (notice: ErasureNotice, connection: T, log: string) => unknown;
  /** Gets gap markers for events that expired before they were applied. Without it, their log fails with `EVENTS_GONE`. */
  onMissing?: (marker: RecordedEvent, connection: T, log: string) => unknown;
  /** Default: all events. System sources are selected only by a filter that names them. */
  filter?: Filter;
  /** The log to project. Default: the client's. */
  log?: string;
  /** Instead, all current and future logs with this prefix, in all of the client's clusters. */
  logPrefix?: string;
  /** Runs a statement, and returns its rows as objects. Default: `(await connection.query(sql)).rows`, as with `pg`. */
  query?: (connection: T, sql: string) => Promise<readonly object[]> | readonly object[];
}
