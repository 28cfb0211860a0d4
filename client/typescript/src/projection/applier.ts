import { isGeneratorObject } from 'node:util/types';
import { atMostOne, invalid } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { nextTurn } from '../clock.js';
import { VarveError } from '../errors.js';
import { isFieldErasureNotice, OwnType, type RecordedEvent, SYSTEM_SOURCE, toErasureNotice } from '../events.js';
import type { Filter } from '../filters.js';
import { FieldNotices } from '../read/field-notices.js';
import type { Read, ReadOptions } from '../read/read.js';
import { type Checkpoint, Checkpoints } from './checkpoints.js';
import { ENDS_ITS_TRANSACTION, guardConnection } from './connection-guard.js';
import { driverOf } from './pg-transaction.js';
import { type Transaction, Transactions } from './transactions.js';
import type { ProjectionOptions } from './types.js';

export const MAX_BATCH = 500;
/** A handler may have nothing to write for some events. */
const MAX_UNWRITTEN = 20;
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

/** @internal */
export type Call<T> = (connection: T, log: string) => unknown;

/**
 * `onFieldsErased`, typed or not.
 *
 * @internal
 */
export type Replace<T> = (event: never, connection: T, log: string) => unknown;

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
  /** For how many more events the handler may write nothing; 0 once that is no longer checked. */
  private unwrittenLeft: number;
  private fieldNotices?: FieldNotices;

  constructor(
    protected readonly client: ClientContext,
    readonly name: string,
    readonly options: Omit<ProjectionOptions<T>, 'handler' | 'filter'> & { onFieldsErased?: Replace<T> },
    protected readonly filter: Filter | undefined,
  ) {
    atMostOne(options, 'log', 'logPrefix');
    if (typeof options.transaction !== 'function') throw invalid('transaction', 'must be a function');
    this.transactions = new Transactions(options);
    this.checkpoints = new Checkpoints(name, this.transactions);
    this.unwrittenLeft = options.idempotent ? 0 : MAX_UNWRITTEN;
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

  /** Reads the checkpoints of all logs, or of one, for the run. */
  load(only?: string): Promise<Map<string, Checkpoint>> {
    return this.checkpoints.load(only);
  }

  /** Reads how far the tables are complete, for an object that does not run. */
  poll(deadline: number, only?: string): Promise<Map<string, Checkpoint>> {
    return this.checkpoints.poll(deadline, only);
  }

  /** Whether the stored checkpoints say anything about this object's tables. */
  hasStarted?(deadline: number): Promise<boolean>;

  /** The position from which `resume` must apply events below a log's checkpoint, before any batch. */
  heldAt?(log: string): bigint | undefined;

  /** Applies the next events of a log's parked sources, in log order. */
  resume?(log: ProjectedLog, signal: AbortSignal): Promise<void>;

  /** Does one piece of work besides batches, and returns whether any was due. */
  retry?(logs: (name: string) => ProjectedLog | undefined, signal: AbortSignal): Promise<boolean>;

  /** Returns the call of an ordinary event's handler, or of another function `instead`, if it has a handler. */
  protected abstract callFor(event: RecordedEvent, instead?: Replace<T>): Call<T> | undefined;

  protected abstract handles(event: RecordedEvent): boolean;

  /** Reacts to a handler that misuses its connection. */
  protected abstract misuse(what: string): void;

  protected warnOnce(problem: string): void {
    this.client.cluster.warnOnce(new VarveError('HANDLER_FAILED', `a handler of ${this.description} ${problem}`));
  }

  /** @param heldFrom the first version of the event's source that is not applied, if that is parked */
  protected async handle(
    event: RecordedEvent,
    transaction: Transaction<T>,
    log: ProjectedLog,
    heldFrom?: bigint,
  ): Promise<void> {
    if (isFieldErasureNotice(event)) return this.replaceCopies(event, transaction, log, heldFrom);
    const call = this.anyCallFor(event);
    if (!call) return;
    const counts = this.unwrittenLeft > 0 && event.type !== OwnType.ERASURE_NOTICE && event.type !== OwnType.MISSING;
    const before = counts ? await this.transactions.countWrites(transaction) : 0;
    await this.invoke(transaction, (connection) => call(connection, log.name));
    if (!counts) return;
    if ((await this.transactions.countWrites(transaction)) > before) this.unwrittenLeft = 0;
    else if (--this.unwrittenLeft === 0)
      this.warnOnce(
        `writes nothing on its connection for ${MAX_UNWRITTEN} events; any writes elsewhere can be repeated: use the connection, or set idempotent`,
      );
  }

  protected invoke(transaction: Transaction<T>, call: (connection: T) => unknown): Promise<void> {
    const connection = transaction.connection();
    const driver = driverOf(connection);
    const handle = async () => {
      const result = await call(connection);
      // Calling a generator function runs none of its code.
      if (isGeneratorObject(result)) throw new TypeError('a handler must not be a generator');
      if (result !== connection && typeof (result as { execute?: unknown } | undefined)?.execute === 'function')
        this.misuse('has returned a statement that it has not executed: call its execute()');
      // A query builder sends a statement a few promises after its call.
      if (driver !== connection) await nextTurn();
    };
    return guardConnection(Object(driver) as object, handle, (what) => this.misuse(what));
  }

  /** With the option `query`, the guard may not see a handler's statements. */
  protected async warnIfEnded(transaction: Transaction<T>): Promise<void> {
    if (this.options.query && (await this.transactions.hasEnded(transaction))) this.warnOnce(ENDS_ITS_TRANSACTION);
  }

  private async replaceCopies(
    notice: RecordedEvent,
    transaction: Transaction<T>,
    log: ProjectedLog,
    heldFrom: bigint | undefined,
  ): Promise<void> {
    if (!this.selects(notice.source)) return;
    const { onFieldsErased } = this.options;
    const replace = async (event: RecordedEvent) => {
      const call = this.callFor(event, onFieldsErased);
      if (call) await this.invoke(transaction, (connection) => call(connection, log.name));
    };
    this.fieldNotices ??= new FieldNotices(this.client.cluster, this.description);
    await this.fieldNotices.handle(notice, {
      read: (options) => log.read(options).events(),
      filter: this.filter,
      handles: (event) => this.handles(event),
      heldFrom,
      replace: onFieldsErased && replace,
    });
  }

  private anyCallFor(event: RecordedEvent): Call<T> | undefined {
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
