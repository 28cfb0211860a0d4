import { deferralIn, withCauses } from '../causes.js';
import type { ClientContext } from '../client-context.js';
import { hasCode, VarveError } from '../errors.js';
import { OwnType, type RecordedEvent } from '../events.js';
import { newerEvent } from '../model/event-type.js';
import { TypedHandlers } from '../model/typed-handlers.js';
import { checkShape, SHAPES } from '../shapes.js';
import { isRetriable } from '../transport/failure.js';
import { sleep, throwIfAborted } from '../waiting.js';
import { Applier, type Batch, type ProjectedLog, type Replace, type Watched } from './applier.js';
import { type Attempt, Attempts } from './attempts.js';
import type { Checkpoint } from './checkpoints.js';
import { checkReplay, Generation } from './generation.js';
import { findPassed } from './late-handlers.js';
import { type Page, readParked, rowAfter } from './parked-events.js';
import { ParkedSources } from './parked-sources.js';
import { ReadModelTables, type Sql } from './read-model-tables.js';
import type { Transaction } from './transactions.js';
import type { ParkedReadModelSource as Parked, ReadModelOptions } from './types.js';

/** Per log. So many failures have a common cause. */
const MAX_PARKED = 1_000;
const MAX_ERROR_LENGTH = 400;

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
 * Passes events to typed handlers, and parks the source of one that keeps failing.
 *
 * @internal
 */
export class ParkingApplier<T> extends Applier<T> {
  readonly description = `the read model ${this.name}`;
  readonly tables = 'its tables';
  readonly sql = new ReadModelTables(this.checkpoints.projection);
  readonly parked = new ParkedSources();
  readonly generation: Generation;
  private readonly parks: boolean;
  private readonly attempts = new Attempts((millis) => sleep(millis, this.client.cluster.signals()));
  /** The read model's registered words, as of the current transaction. */
  private words: readonly string[] = [];

  private constructor(
    client: ClientContext,
    name: string,
    override readonly options: ReadModelOptions<T, never>,
    readonly handlers: TypedHandlers<[T, string]>,
  ) {
    super(client, name, options, handlers.filter);
    this.parks = options.park !== false;
    const logs = options.logPrefix === undefined ? this.logName : `${options.logPrefix}*`;
    this.generation = new Generation(this.description, options.generation ?? 1, handlers, logs);
  }

  static of<T>(client: ClientContext, name: string, options: ReadModelOptions<T, never>) {
    checkShape('options', options, SHAPES.readModel);
    return new ParkingApplier(client, name, options, new TypedHandlers(options));
  }

  shareNameWith(): void {
    const message = `${this.description} has the name of another that is running, and each would get only some events`;
    throw new VarveError('FAILED_PRECONDITION', `${message}: rename one`);
  }

  async open(watched: Watched, signal: AbortSignal): Promise<void> {
    const { transactions, sql, generation } = this;
    const { onReset } = this.options;
    const before = await watched(() => sql.createIfMissing(transactions));
    await watched(() => this.checkpoints.checkTransactions());
    // A renamed read model finds its tables filled too.
    if (before.generation < generation.number && onReset)
      await checkReplay(this, this.handlers.known, this.client, signal);
    const reset = onReset && ((transaction: Transaction<T>) => this.invoke(transaction, onReset));
    const write = <R>(work: (transaction: Transaction<T>) => Promise<R>) => watched(() => transactions.run(work));
    for (;;) {
      const { isFirst, late } = await write((transaction) => generation.register(sql, transaction, reset));
      if (isFirst && !onReset && !this.options.idempotent) {
        const message = `${this.description} starts from the beginning without onReset, so any rows that its tables already have count twice: empty them in onReset`;
        this.client.cluster.warn(new VarveError('FAILED_PRECONDITION', message, { field: 'onReset' }));
      }
      if (late.length === 0) break;
      const checkpoints = await watched(() => this.checkpoints.load());
      const passed = await findPassed(this.client, checkpoints, this.filter, late, signal);
      const refusal = await write((transaction) => generation.settle(sql, transaction, late, passed));
      if (refusal) throw refusal;
    }
    this.parked.replace([]);
  }

  override async load(only?: string): Promise<Map<string, Checkpoint>> {
    const checkpoints = await super.load(only);
    // Afterwards, so that no checkpoint has passed a source that is parked unnoticed.
    this.parked.replace(await this.transactions.run((transaction) => this.sql.parked(transaction, only)), only);
    return checkpoints;
  }

  override async poll(deadline: number, only?: string): Promise<Map<string, Checkpoint>> {
    const checkpoints = await super.poll(deadline, only);
    for (const { log, position } of this.parks ? [] : await this.sql.parked(this.polled(deadline), only)) {
      const stored = checkpoints.get(log);
      if (stored && stored.position >= position) checkpoints.set(log, { ...stored, position: position - 1n });
    }
    return checkpoints;
  }

  override async hasStarted(deadline: number): Promise<boolean> {
    const stored = await this.sql.registration(this.polled(deadline));
    if (stored.generation === this.generation.number) this.generation.merged(stored);
    return stored.generation >= this.generation.number;
  }

  polled(deadline: number): Sql {
    return { rows: (statement) => this.transactions.poll(statement, deadline) };
  }

  override heldAt(log: string): bigint | undefined {
    return this.parks ? undefined : this.parked.pending(log)[0]?.position;
  }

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

  override async retry(logs: (name: string) => ProjectedLog | undefined, signal: AbortSignal): Promise<boolean> {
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

  override async resume(log: ProjectedLog, signal: AbortSignal): Promise<void> {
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
        track(event, transaction, () => this.handle(event, transaction, log, heldFrom));
      const park: Step['park'] = (row, cause) => {
        parked.set(row.source, { ...row, error: describe(cause) });
        causes.set(row.source, cause);
      };
      const position = await work({ events, failed, stored, parked, handle, park });
      await this.warnIfEnded(transaction);
      await this.sql.replaceParked(transaction, before, parked);
      return position;
    };
    const position = await this.checkpoints.advance(name, identity, withParked, async (transaction) => {
      this.words = this.generation.merged(await this.sql.lock(transaction)).selection;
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

  protected handles(event: RecordedEvent): boolean {
    return this.handlers.handles(event);
  }

  protected callFor(event: RecordedEvent, instead?: Replace<T>) {
    const call = this.handlers.callFor(event, this.client.cluster, instead);
    if (call || !this.words.includes(`+${event.type}`)) return call;
    if (this.words.includes(`?${event.type}`))
      throw newerEvent(event, 1, 'has a handler in another release: run that one, or raise the generation');
    const message = `${this.description} ignores '${event.type}', which another release has handled: raise its generation if the handler returns`;
    this.client.cluster.warnOnce(new VarveError('FAILED_PRECONDITION', message, { field: 'ignore' }));
    return undefined;
  }

  protected misuse(what: string): void {
    throw new Error(`the handler ${what}`);
  }
}

function describe(error: unknown): string {
  const remedy = hasCode(error, 'EVENTS_GONE')
    ? 'its events have expired; to continue without them, set onMissing: '
    : '';
  return `${remedy}${withCauses(error)}`.slice(0, MAX_ERROR_LENGTH).toWellFormed();
}
