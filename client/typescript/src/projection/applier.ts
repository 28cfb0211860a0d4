import { deferralIn, withCauses } from '../causes.js';
import { atMostOne, invalid } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { hasCode, VarveError } from '../errors.js';
import { OwnType, type RecordedEvent } from '../events.js';
import { TypedHandlers } from '../model/typed-handlers.js';
import type { ReadOptions } from '../read/read.js';
import { checkShape, SHAPES } from '../shapes.js';
import { isRetriable } from '../transport/failure.js';
import { sleep, throwIfAborted } from '../waiting.js';
import { checkAdoption } from './adoption.js';
import { type Attempt, Attempts } from './attempts.js';
import type { Batch, ProjectedLog } from './batch.js';
import { type Checkpoint, Checkpoints } from './checkpoints.js';
import { checkReplay, Generation } from './generation.js';
import { HandlerCalls } from './handler-calls.js';
import { findPassed } from './late-handlers.js';
import { type Page, readParked, rowAfter } from './parked-events.js';
import { ParkedSources } from './parked-sources.js';
import { ReadModelTables, type Sql } from './read-model-tables.js';
import { type Transaction, Transactions } from './transactions.js';
import type { ParkedReadModelSource as Parked, ReadModelOptions } from './types.js';

/** Per log. So many failures have a common cause. */
const MAX_PARKED = 1_000;
const MAX_ERROR_LENGTH = 400;
/** Unlike a plain read of the whole log, this has no gaps where system records have expired. */
const ALL_BUT_TIMERS = { exceptTypes: ['_varve/TimerSet', '_varve/TimerCancelled', '_varve/TimerFired'] };

/** Runs work, and reports it as stuck if it takes too long. */
export type Watched = <R>(work: () => Promise<R>) => Promise<R>;

/** A transaction that has locked a log's checkpoint. */
interface Step extends Omit<Attempt, 'track'> {
  readonly stored: bigint;
  /** The log's parked sources by name. Changes are stored. */
  readonly parked: Map<string, Parked>;
  readonly handle: (event: RecordedEvent, heldFrom?: bigint) => Promise<void>;
  /** Adds or updates a parked source that has just failed. */
  readonly park: (row: Omit<Parked, 'error'>, cause: unknown) => void;
}

/**
 * Writes a read model's batches to its database, and parks the source of an event that keeps failing. The runner decides
 * which batch is next.
 *
 * @internal
 */
export class Applier<T> {
  /** For messages, such as `the read model orders`. */
  readonly description: string;
  readonly handlers: TypedHandlers<[T, string]>;
  readonly transactions: Transactions<T>;
  readonly sql: ReadModelTables;
  readonly parked = new ParkedSources();
  readonly generation: Generation;
  private readonly checkpoints: Checkpoints<T>;
  private readonly calls: HandlerCalls<T>;
  private readonly parks: boolean;
  private readonly attempts = new Attempts((millis) => sleep(millis, this.client.cluster.signals()));

  constructor(
    private readonly client: ClientContext,
    readonly name: string,
    readonly options: ReadModelOptions<T, never>,
  ) {
    checkShape('options', options, SHAPES.readModel);
    this.handlers = new TypedHandlers(options);
    atMostOne(options, 'log', 'logPrefix');
    if (typeof options.transaction !== 'function') throw invalid('transaction', 'must be a function');
    this.description = `the read model ${name}`;
    this.transactions = new Transactions(options);
    this.checkpoints = new Checkpoints(name, this.transactions);
    this.sql = new ReadModelTables(this.checkpoints.projection);
    this.calls = new HandlerCalls(client, name, options, this.handlers, this.transactions);
    this.parks = options.park !== false;
    const logs = options.logPrefix === undefined ? this.logName : `${options.logPrefix}*`;
    this.generation = new Generation(this.description, options.generation ?? 1, this.handlers, logs);
  }

  get logName(): string {
    return this.options.log || this.client.name;
  }

  /** What to read of each log. */
  get selection(): ReadOptions {
    return {
      filter: this.handlers.filter ?? ALL_BUT_TIMERS,
      tellErasures: true,
      tellMissing: !!this.options.onMissing,
    };
  }

  covers(log: string): boolean {
    const { logPrefix } = this.options;
    return logPrefix === undefined ? log === this.logName : log.startsWith(logPrefix);
  }

  /** Prepares a run. A `VarveError` that is not retriable ends it. */
  async open(watched: Watched, signal: AbortSignal): Promise<void> {
    const { transactions, sql, generation } = this;
    const { onReset } = this.options;
    const write = <R>(work: (transaction: Transaction<T>) => Promise<R>) => watched(() => transactions.run(work));
    await watched(() => sql.createIfMissing(transactions));
    await watched(() => this.checkpoints.checkTransactions());
    const adopts = (transaction: Transaction<T>) => checkAdoption(this, transaction);
    // The projection may have passed unknown events, which a release that adds their handler could not notice.
    if (await write(adopts)) await checkReplay(this, this.client, signal, 'adopt');
    // A renamed read model finds its tables filled too.
    else if (onReset && (await write((transaction) => sql.registration(transaction))).generation < generation.number)
      await checkReplay(this, this.client, signal, 'rebuild');
    const reset = onReset && ((transaction: Transaction<T>) => this.calls.invoke(transaction, onReset));
    for (;;) {
      const { isFirst, late } = await write((transaction) => generation.register(sql, transaction, adopts, reset));
      if (isFirst && !onReset && !this.options.idempotent) {
        const message = `${this.description} starts from the beginning without onReset, so any rows that its tables already have count twice: empty them in onReset`;
        this.client.cluster.warn(new VarveError('FAILED_PRECONDITION', message, { field: 'onReset' }));
      }
      if (late.length === 0) break;
      const checkpoints = await watched(() => this.checkpoints.load());
      const passed = await findPassed(this.client, checkpoints, this.handlers.filter, late, signal);
      const refusal = await write((transaction) => generation.settle(sql, transaction, late, passed));
      if (refusal) throw refusal;
    }
    this.parked.replace([]);
  }

  /** Reads the checkpoints of all logs, or of one, for the run. */
  async load(only?: string): Promise<Map<string, Checkpoint>> {
    const checkpoints = await this.checkpoints.load(only);
    // Afterwards, so that no checkpoint has passed a source that is parked unnoticed.
    this.parked.replace(await this.transactions.run((transaction) => this.sql.parked(transaction, only)), only);
    return checkpoints;
  }

  /** Reads how far the tables are complete, for an object that does not run. */
  async poll(deadline: number, only?: string): Promise<Map<string, Checkpoint>> {
    const checkpoints = await this.checkpoints.poll(deadline, only);
    for (const { log, position } of this.parks ? [] : await this.sql.parked(this.polled(deadline), only)) {
      const stored = checkpoints.get(log);
      if (stored && stored.position >= position) checkpoints.set(log, { ...stored, position: position - 1n });
    }
    return checkpoints;
  }

  /** Whether the stored checkpoints say anything about this object's tables. */
  async hasStarted(deadline: number): Promise<boolean> {
    const stored = await this.sql.registration(this.polled(deadline));
    if (stored.generation === this.generation.number) this.generation.merged(stored);
    return stored.generation >= this.generation.number;
  }

  polled(deadline: number): Sql {
    return { rows: (statement) => this.transactions.poll(statement, deadline) };
  }

  /** The position from which `resume` must apply events below a log's checkpoint, before any batch. */
  heldAt(log: string): bigint | undefined {
    return this.parks ? undefined : this.parked.pending(log)[0]?.position;
  }

  /** Applies a batch or its first events, and returns the stored checkpoint. */
  apply(batch: Batch): Promise<bigint> {
    // A notice's changed events cannot be read during an outage, which is no fault of its source.
    const mayPark = ({ type }: RecordedEvent, cause: unknown) =>
      type !== OwnType.MISSING && !deferralIn(cause) && !(type === OwnType.ERASURE_NOTICE && isRetriable(cause));
    return this.commitLeading(batch.log, batch.events, mayPark, (step) => this.inOrder(batch, step));
  }

  private async inOrder(batch: Batch, { events, failed, stored, parked, handle, park }: Step): Promise<bigint> {
    const to = events.length < batch.events.length ? (events.at(-1) as RecordedEvent).position : batch.to;
    // The database has lost transactions, or another instance is ahead, or has parked a source that must come first.
    if (stored < batch.after || stored >= to || (!this.parks && parked.size > 0)) return stored;
    for (const event of events.filter(({ position }) => position > stored)) {
      const { source, version, position } = event;
      // An erasure must not wait for a fix, and may have removed the failing event.
      const isUrgent = event.type === OwnType.ERASURE_NOTICE || event.type === OwnType.MISSING;
      if (isUrgent) this.parked.retryNow(batch.log.name, source);
      if (parked.has(source) && (!isUrgent || failed.has(event))) continue;
      if (!failed.has(event)) await handle(event, parked.get(source)?.version);
      else if (parked.size < MAX_PARKED) park({ log: batch.log.name, source, version, position }, failed.get(event));
      else if (position - 1n > stored) return position - 1n;
      else throw new Error(`${MAX_PARKED} sources are parked already`, { cause: failed.get(event) });
    }
    return to;
  }

  /** Retries the parked sources of one log, and returns whether any were due. */
  async retry(logs: (name: string) => ProjectedLog | undefined, signal: AbortSignal): Promise<boolean> {
    const name = this.parks ? this.parked.due((one) => logs(one) !== undefined) : undefined;
    if (name === undefined) return false;
    try {
      await this.resume(logs(name) as ProjectedLog, signal);
      if (this.parked.pending(name).length > 0) return true;
    } catch (cause) {
      throwIfAborted(this.client.cluster.signals({ signal }));
      this.warn(`cannot resume the parked sources of the log ${name}, and keeps trying`, cause);
    }
    this.parked.endRound(name);
    return true;
  }

  /** Applies the next events of a log's parked sources, in log order. */
  async resume(log: ProjectedLog, signal: AbortSignal): Promise<void> {
    const { tellMissing } = this.selection;
    const { pages, merged } = await readParked(log, this.parked.pending(log.name), { tellMissing, signal });
    if (!this.parks) for (const { gone } of pages) if (gone) throw gone;
    const work = async ({ events, failed, stored, parked, handle, park }: Step) => {
      // Another instance has resumed them meanwhile.
      if (pages.some((page) => parked.get(page.parked.source)?.version !== page.parked.version)) return stored;
      const applied = new Map<Page, number>();
      const causes = new Map<Page, unknown>(pages.filter(({ gone }) => gone).map((page) => [page, page.gone]));
      for (const event of events.filter(({ position }) => position <= stored)) {
        const page = merged.get(event) as Page;
        if (causes.has(page)) continue;
        if (failed.has(event)) causes.set(page, failed.get(event));
        else await handle(event).then(() => applied.set(page, (applied.get(page) ?? 0) + 1));
      }
      for (const page of pages) {
        const row = rowAfter(page, applied.get(page) ?? 0);
        if (causes.has(page)) park(row, causes.get(page));
        else if (row.position > stored) parked.delete(row.source);
        else parked.set(row.source, row);
      }
      return stored;
    };
    await this.commitLeading(log, [...merged.keys()], () => true, work);
  }

  private commitLeading(
    log: ProjectedLog,
    all: readonly RecordedEvent[],
    mayPark: (event: RecordedEvent, cause: unknown) => boolean,
    work: (step: Step) => Promise<bigint>,
  ): Promise<bigint> {
    const mayLeaveOut = (event: RecordedEvent, cause: unknown) => this.parks && mayPark(event, cause);
    return this.attempts.commitLeading(all, mayLeaveOut, (attempt) => this.locked(log, attempt, work));
  }

  private async locked(
    log: ProjectedLog,
    { events, failed, track }: Attempt,
    work: (step: Step) => Promise<bigint>,
  ): Promise<bigint> {
    const { name, identity } = log;
    let [before, parked, causes] = [new Map<string, Parked>(), new Map<string, Parked>(), new Map<string, unknown>()];
    const withParked = async (transaction: Transaction<T>, stored: bigint) => {
      before = new Map((await this.sql.parked(transaction, name)).map((row) => [row.source, row]));
      // Otherwise an operator has deleted the checkpoint.
      parked = new Map([...before].filter(([, { position }]) => position <= stored));
      causes = new Map();
      const handle: Step['handle'] = (event, heldFrom) =>
        track(event, transaction, () => this.calls.handle(event, transaction, log, heldFrom));
      const park: Step['park'] = (row, cause) => {
        parked.set(row.source, { ...row, error: describe(cause) });
        causes.set(row.source, cause);
      };
      const position = await work({ events, failed, stored, parked, handle, park });
      await this.calls.warnIfEnded(transaction);
      await this.sql.replaceParked(transaction, before, parked);
      return position;
    };
    const position = await this.checkpoints.advance(name, identity, withParked, async (transaction) => {
      this.calls.words = this.generation.merged(await this.sql.lock(transaction)).selection;
    });
    this.parked.replace(parked.values(), name);
    for (const [source, cause] of causes) {
      if (before.has(source)) this.parked.dropOut(name, source);
      if (this.parked.isFirstFailure(name, source))
        this.warn(`has parked ${source} of the log ${name}, and retries it while other sources continue`, cause);
    }
    return position;
  }

  private warn(problem: string, cause: unknown): void {
    const warning = new VarveError('HANDLER_FAILED', `${this.description} ${problem}: ${withCauses(cause)}`, { cause });
    this.client.cluster.warn(Object.assign(warning, { detail: cause instanceof Error ? cause.stack : undefined }));
  }
}

function describe(error: unknown): string {
  const remedy = hasCode(error, 'EVENTS_GONE')
    ? 'its events have expired; to continue without them, set onMissing: '
    : '';
  return `${remedy}${withCauses(error)}`.slice(0, MAX_ERROR_LENGTH).toWellFormed();
}
