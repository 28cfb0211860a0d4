import { isGeneratorObject } from 'node:util/types';
import { atMostOne, invalid } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { VarveError } from '../errors.js';
import { OwnType, type RecordedEvent, SYSTEM_SOURCE, toErasureNotice } from '../events.js';
import type { Filter } from '../filters.js';
import type { Read, ReadOptions } from '../read/read.js';
import { type Checkpoint, Checkpoints } from './checkpoints.js';
import { guardConnection } from './connection-guard.js';
import { type Transaction, Transactions } from './transactions.js';
import type { ProjectionOptions } from './types.js';

export const MAX_BATCH = 500;
/** A handler may have nothing to write for some events. */
const MAX_UNUSED = 20;
/** Unlike a plain read of the whole log, this has no gaps where system records have expired. */
const ALL_BUT_TIMERS = { exceptTypes: ['_varve/TimerSet', '_varve/TimerCancelled', '_varve/TimerFired'] };

/**
 * A log as a runner knows it, which the client's handle may not.
 *
 * @internal
 */
export interface ProjectedLog {
  readonly name: string;
  readonly identity: string;
  read(options: ReadOptions): Read;
}

/**
 * The selected events after one position, and up to another.
 *
 * @internal
 */
export interface Batch {
  readonly log: ProjectedLog;
  readonly events: readonly RecordedEvent[];
  readonly after: bigint;
  readonly to: bigint;
}

/** Runs work, and reports it as stuck if it takes too long. */
export type Watched = <R>(work: () => Promise<R>) => Promise<R>;

/**
 * Writes a projection's batches to its database. The runner decides which batch is next.
 *
 * @internal
 */
export abstract class Applier<T> {
  /** For messages, such as `the projection orders`. */
  abstract readonly description: string;
  /** For messages: the tables of the runner's own. */
  abstract readonly tables: string;
  readonly transactions: Transactions<T>;
  readonly checkpoints: Checkpoints<T>;
  /** For how many events the handler has left its connection unused; infinite once it has used it. */
  private unused = 0;

  constructor(
    protected readonly client: ClientContext,
    readonly name: string,
    readonly options: Omit<ProjectionOptions<T>, 'handler' | 'filter'>,
    protected readonly filter: Filter | undefined,
  ) {
    atMostOne(options, 'log', 'logPrefix');
    if (typeof options.transaction !== 'function') throw invalid('transaction', 'must be a function');
    this.transactions = new Transactions(options);
    this.checkpoints = new Checkpoints(name, this.transactions);
  }

  get logName(): string {
    return this.options.log || this.client.name;
  }

  /** What to read of each log. */
  get selection(): ReadOptions {
    return { filter: this.filter ?? ALL_BUT_TIMERS, tellErasures: true, tellMissing: !!this.options.onMissing };
  }

  /** Reacts to another projection of this client that runs under the same name. */
  abstract shareNameWith(other: Applier<unknown>): void;

  /** Prepares a run. A `VarveError` that is not retriable ends it. */
  abstract open(watched: Watched, signal: AbortSignal): Promise<void>;

  /** Applies a batch or its first events, and returns the stored checkpoint. */
  abstract apply(batch: Batch): Promise<bigint>;

  load(): Promise<Map<string, Checkpoint>> {
    return this.checkpoints.load();
  }

  /** Does one piece of work besides batches, and returns whether any was due. */
  retry?(logs: (name: string) => ProjectedLog | undefined, signal: AbortSignal): Promise<boolean>;

  /** Returns the call of an ordinary event's handler, if it has one. */
  protected abstract callFor(event: RecordedEvent): ((connection: T, log: string) => unknown) | undefined;

  /** Reacts to a handler that misuses its connection. */
  protected abstract misuse(what: string): void;

  protected warnOnce(problem: string): void {
    this.client.cluster.warnOnce(new VarveError('HANDLER_FAILED', `a handler of ${this.description} ${problem}`));
  }

  protected async handle(event: RecordedEvent, transaction: Transaction<T>, log: string): Promise<void> {
    const call = this.anyCallFor(event);
    if (!call) return;
    const isUsed = await this.invoke(transaction, (connection) => call(connection, log));
    if (event.type === OwnType.ERASURE_NOTICE || event.type === OwnType.MISSING || this.options.idempotent) return;
    this.unused = isUsed ? Infinity : this.unused + 1;
    if (this.unused === MAX_UNUSED)
      this.warnOnce(
        `leaves its connection unused for ${MAX_UNUSED} events; any writes elsewhere can be repeated: use the connection, or set idempotent`,
      );
  }

  /** Returns whether the call may have used its connection. */
  protected async invoke(transaction: Transaction<T>, call: (connection: T) => unknown): Promise<boolean> {
    const connection = transaction.connection();
    const handle = async () => {
      // Calling a generator function runs none of its code.
      if (isGeneratorObject(await call(connection))) throw new TypeError('a handler must not be a generator');
    };
    // Other libraries have other methods, and statements that start only when they are awaited.
    if (this.options.query) return handle().then(() => true);
    return guardConnection(connection as object, handle, (what) => this.misuse(what));
  }

  private anyCallFor(event: RecordedEvent): ((connection: T, log: string) => unknown) | undefined {
    const { onErased, onMissing } = this.options;
    const { cluster } = this.client;
    if (event.type === OwnType.MISSING) return onMissing && ((connection, log) => onMissing(event, connection, log));
    if (event.type === OwnType.ERASED || !this.selects(event.source)) return undefined;
    if (event.type !== OwnType.ERASURE_NOTICE) {
      const call = this.callFor(event);
      return call && ((connection, log) => cluster.tracing.project(this.name, event, () => call(connection, log)));
    }
    if (onErased) return (connection, log) => onErased(toErasureNotice(event), connection, log);
    cluster.warnOnce(
      new VarveError('EVENTS_GONE', `${this.description} has no onErased, so its tables may keep erased data`),
    );
    return undefined;
  }

  /** As in groups, system sources are selected only by name: a device chooses its intents' types. */
  private selects(source: string): boolean {
    if (!SYSTEM_SOURCE.test(source)) return true;
    const { anyOf = [], sourcePrefixes = [] } = this.filter ?? {};
    const named = [...anyOf.map((item) => item.source ?? ''), ...sourcePrefixes];
    return named.some((name) => SYSTEM_SOURCE.test(name) && source.startsWith(name));
  }
}
