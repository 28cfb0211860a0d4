import { deferralIn, withCauses } from '../causes.js';
import type { ClientContext } from '../client-context.js';
import { hasCode, VarveError } from '../errors.js';
import { OwnType, type RecordedEvent } from '../events.js';
import { TypedHandlers } from '../model/typed-handlers.js';
import { checkShape, SHAPES } from '../shapes.js';
import { sleep, throwIfAborted } from '../waiting.js';
import { Applier, type Batch, MAX_BATCH, type ProjectedLog, type Watched } from './applier.js';
import type { Checkpoint } from './checkpoints.js';
import { isDatabaseFault, isNetworkFault } from './database-errors.js';
import { checkReplay, Generation } from './generation.js';
import { ParkedSources } from './parked-sources.js';
import { ReadModelTables } from './read-model-tables.js';
import type { Transaction } from './transactions.js';
import type { ParkedReadModelSource as Parked, ReadModelOptions } from './types.js';

/** The pauses between an event's attempts before it is parked. They outlast a deadlock, and hold up its log. */
const RETRY_DELAYS_MS = [20, 100];
/** Per log. So many failures have a common cause. */
const MAX_PARKED = 1_000;
const MAX_ERROR_LENGTH = 400;

/** An event has failed in a transaction of its own. */
class EventFailure extends Error {
  /** @param isOfDatabase whether any other event would have failed too */
  constructor(
    cause: unknown,
    readonly isOfDatabase: boolean,
  ) {
    super('an event has failed', { cause });
  }
}

/** Applies leading events of a list, each by `handle`, in a transaction that has locked the checkpoint. */
type Work<T> = (step: {
  events: readonly RecordedEvent[];
  stored: bigint;
  /** The log's parked sources by name. The work keeps them equal to the table. */
  parked: Map<string, Parked>;
  transaction: Transaction<T>;
  handle: (event: RecordedEvent) => Promise<void>;
}) => Promise<bigint>;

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

  private constructor(
    client: ClientContext,
    name: string,
    override readonly options: ReadModelOptions<T, never>,
    readonly handlers: TypedHandlers<[T, string]>,
  ) {
    super(client, name, options, handlers.filter);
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
    await watched(() => transactions.run((transaction) => generation.register(sql, transaction, reset)));
    this.parked.replace([]);
  }

  override async load(): Promise<Map<string, Checkpoint>> {
    const checkpoints = await super.load();
    // Afterwards, so that no checkpoint has passed a source that is parked unnoticed.
    this.parked.replace(await this.transactions.run((transaction) => this.sql.parked(transaction)));
    return checkpoints;
  }

  async apply(batch: Batch): Promise<bigint> {
    for (let attempt = 0; ; attempt++) {
      try {
        return await this.applyLeading(batch.log, batch.events, this.inOrder(batch));
      } catch (failure) {
        if (!(failure instanceof EventFailure)) throw failure;
        const event = batch.events[0] as RecordedEvent;
        if (event.type === OwnType.MISSING || deferralIn(failure.cause)) throw failure.cause;
        const delayMs = RETRY_DELAYS_MS[attempt];
        if (delayMs !== undefined) await sleep(delayMs, this.client.cluster.signals());
        // Parking reorders sources, which a fault of the whole database must not do.
        else if (this.options.park === false || failure.isOfDatabase) throw failure.cause;
        else return this.park(batch, event, failure.cause);
      }
    }
  }

  private inOrder(batch: Batch): Work<T> {
    return async ({ events, stored, parked, handle }) => {
      const to = events.length < batch.events.length ? (events.at(-1) as RecordedEvent).position : batch.to;
      // The database has lost transactions, or another instance is ahead.
      if (stored < batch.after || stored >= to) return stored;
      for (const event of events.filter(({ position }) => position > stored)) {
        // An erasure must not wait for a fix, and may have removed the failing event.
        const isUrgent = event.type === OwnType.ERASURE_NOTICE || event.type === OwnType.MISSING;
        if (isUrgent) this.parked.retryNow(batch.log.name, event.source);
        if (isUrgent || !parked.has(event.source)) await handle(event);
      }
      return to;
    };
  }

  private async park(
    { log, after }: Batch,
    { source, version, position }: RecordedEvent,
    cause: unknown,
  ): Promise<bigint> {
    const reached = await this.applyLeading(log, [], async ({ stored, parked, transaction }) => {
      if (stored < after || stored >= position) return stored;
      if (parked.has(source)) return position;
      if (parked.size >= MAX_PARKED) throw new Error(`${MAX_PARKED} sources are parked already`, { cause });
      await this.store(transaction, parked, { log: log.name, source, version, position, error: describe(cause) });
      return position;
    });
    this.reportParked(log.name, source, cause);
    return reached;
  }

  override async retry(logs: (name: string) => ProjectedLog | undefined, signal: AbortSignal): Promise<boolean> {
    const due = this.parked.due((name) => logs(name) !== undefined);
    if (!due) return false;
    const log = logs(due.log) as ProjectedLog;
    try {
      await this.replay(log, due, signal);
    } catch (failure) {
      throwIfAborted(this.client.cluster.signals({ signal }));
      const cause = failure instanceof EventFailure ? failure.cause : failure;
      this.reportParked(due.log, due.source, cause);
      if (describe(cause) !== due.error) await this.storeError(log, due, describe(cause)).catch(() => undefined);
    }
    return true;
  }

  /** Applies the next events of a parked source, up to the checkpoint. */
  private async replay(log: ProjectedLog, due: Parked, signal: AbortSignal): Promise<void> {
    const { source, version } = due;
    const { tellMissing } = this.selection;
    const read = log.read({ source, fromVersion: version, limit: MAX_BATCH, tellMissing, signal });
    const all: RecordedEvent[] = [];
    for await (const event of read.events()) all.push(event);
    await this.applyLeading(log, all, async ({ events, stored, parked, transaction, handle }) => {
      if (parked.get(source)?.version !== version) return stored;
      const passed = events.filter(({ position }) => position <= stored);
      for (const event of passed) await handle(event);
      const last = passed.at(-1);
      const seenUpTo = all.length < MAX_BATCH ? (read.head ?? 0n) : (all.at(-1) as RecordedEvent).position;
      const position = all[passed.length]?.position ?? seenUpTo + 1n;
      if (position > stored) {
        await this.sql.unpark(transaction, due);
        parked.delete(source);
      } else if (last) await this.store(transaction, parked, { ...due, version: last.version + 1n, position });
      return stored;
    });
  }

  private storeError(log: ProjectedLog, due: Parked, error: string): Promise<bigint> {
    return this.applyLeading(log, [], async ({ stored, parked, transaction }) => {
      if (parked.get(due.source)?.version === due.version) await this.store(transaction, parked, { ...due, error });
      return stored;
    });
  }

  private async store(transaction: Transaction<T>, parked: Map<string, Parked>, row: Parked): Promise<void> {
    await this.sql.park(transaction, row);
    parked.set(row.source, row);
  }

  private reportParked(log: string, source: string, cause: unknown): void {
    if (!this.parked.failed(log, source)) return;
    const message = `${this.description} has parked ${source} of the log ${log}, and retries it while other sources continue: ${withCauses(cause)}`;
    const detail = cause instanceof Error ? cause.stack : undefined;
    this.client.cluster.warn(Object.assign(new VarveError('HANDLER_FAILED', message, { cause }), { detail }));
  }

  /**
   * Runs the work for as many of the leading events as succeed together.
   *
   * @throws EventFailure if the first event fails alone, in its handler or at the commit
   */
  private async applyLeading(log: ProjectedLog, all: readonly RecordedEvent[], work: Work<T>): Promise<bigint> {
    for (let events = all; ;) {
      const progress: { last?: RecordedEvent; returned?: boolean; isConnected?: boolean } = {};
      try {
        return await this.locked(log, (transaction, stored, parked) => {
          const handle = async (event: RecordedEvent) => {
            Object.assign(progress, { last: event, returned: false });
            try {
              await this.handle(event, transaction, log.name);
            } catch (error) {
              // The handler may have called another service.
              progress.isConnected = isNetworkFault(error) && (await isUsable(transaction));
              throw error;
            }
            progress.returned = true;
          };
          return work({ events, stored, parked, transaction, handle });
        });
      } catch (cause) {
        if (!progress.last || this.transactions.refusal) throw cause;
        if (events.length === 1)
          throw new EventFailure(cause, isDatabaseFault(cause) || (isNetworkFault(cause) && !progress.isConnected));
        events = events.slice(0, Math.max(1, progress.returned ? events.length >> 1 : events.indexOf(progress.last)));
      }
    }
  }

  private async locked(
    { name, identity }: ProjectedLog,
    work: (transaction: Transaction<T>, stored: bigint, parked: Map<string, Parked>) => Promise<bigint>,
  ): Promise<bigint> {
    const parked = new Map<string, Parked>();
    const withParked = async (transaction: Transaction<T>, stored: bigint) => {
      parked.clear();
      for (const row of await this.sql.parked(transaction, name)) {
        // Otherwise an operator has deleted the checkpoint.
        if (row.position <= stored) parked.set(row.source, row);
        else await this.sql.unpark(transaction, row);
      }
      return work(transaction, stored, parked);
    };
    const position = await this.checkpoints.advance(name, identity, withParked, async (transaction) =>
      this.generation.merged(await this.sql.lock(transaction)),
    );
    this.parked.replace(parked.values(), name);
    return position;
  }

  protected callFor(event: RecordedEvent) {
    return this.handlers.callFor(event);
  }

  protected misuse(what: string): void {
    throw new Error(`the handler ${what}`);
  }
}

function isUsable(transaction: Transaction<unknown>): Promise<boolean> {
  return transaction.rows('SELECT 1').then(
    () => true,
    () => false,
  );
}

function describe(error: unknown): string {
  const remedy = hasCode(error, 'EVENTS_GONE')
    ? 'its events have expired; to continue without them, set onMissing: '
    : '';
  return `${remedy}${withCauses(error)}`.slice(0, MAX_ERROR_LENGTH).toWellFormed();
}
