import { isGeneratorObject } from 'node:util/types';
import { atMostOne, invalid, position, text } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { clock } from '../clock.js';
import { hasCode, VarveError } from '../errors.js';
import { OwnType, type RecordedEvent, toErasureNotice } from '../events.js';
import { warnIfRunningAtExit } from '../exit-warning.js';
import { copyFilter, indexNames } from '../filter-messages.js';
import type { Filter } from '../filters.js';
import type { LogInfo } from '../generated/varve/v1/log_service.js';
import type { CallOptions } from '../options.js';
import { Read } from '../read/read.js';
import { watchLogs } from '../read/watch.js';
import { checkShape, SHAPES } from '../shapes.js';
import type { Cluster } from '../transport/cluster.js';
import { isRetriable } from '../transport/failure.js';
import { LogState } from '../transport/log-state.js';
import { onAbort, throwIfAborted } from '../waiting.js';
import { asBuffer, formatUuid } from '../wire.js';
import { type Checkpoint, Checkpoints, positionIn } from './checkpoints.js';
import { ALL_LOGS, Health } from './health.js';
import { Transactions } from './transactions.js';
import type { ProjectionOptions } from './types.js';

const MAX_BATCH = 500;
/** How soon a database that has lost transactions is noticed. */
const RELOAD_MS = 5_000;
const POLL_MS = 50;
const IDENTITY_TIMEOUT_MS = 2_000;
const SYSTEM_SOURCE = /^(_varve|\$projection)\//;
/** Unlike a plain read of the whole log, this has no gaps where system records have expired. */
const ALL_BUT_TIMERS = { exceptTypes: ['_varve/TimerSet', '_varve/TimerCancelled', '_varve/TimerFired'] };

/** Applies each event exactly once to a SQL database, in one transaction at a time. Any number of instances may run. */
export class Projection<T> {
  private readonly description: string;
  private readonly filter: Filter | undefined;
  private readonly transactions: Transactions<T>;
  private readonly checkpoints: Checkpoints<T>;
  private readonly health: Health;
  private readonly logs = new Map<string, LogInfo>();
  private stored = new Map<string, Checkpoint>();
  /** The logs that may have new events, in the order of their turns. */
  private readonly due = new Set<string>();
  private readonly batchSizes = new Map<string, number>();
  private readonly waiters = new Set<() => void>();
  private running = false;
  private warned = false;

  /** @internal */
  constructor(
    private readonly client: ClientContext,
    private readonly clusters: readonly Cluster[],
    private readonly name: string,
    private readonly options: ProjectionOptions<T>,
  ) {
    checkShape('options', options, SHAPES.projection);
    atMostOne(options, 'log', 'logPrefix');
    this.filter = options.filter && copyFilter(options.filter);
    if (this.filter && indexNames(this.filter).length > 0)
      throw invalid(
        'filter',
        'a projection cannot filter by a field index: select the event types, and test the value in the handler',
      );
    for (const field of ['transaction', 'handler'] as const)
      if (typeof options[field] !== 'function') throw invalid(field, 'must be a function');
    this.description = `the projection ${name}`;
    this.transactions = new Transactions(options);
    this.checkpoints = new Checkpoints(name, this.transactions);
    this.health = new Health(this.description, client.cluster.warn);
  }

  /**
   * The current errors by log; empty when healthy. The key `''` is for all logs: the database fails or hangs, a cluster
   * is unreachable, or `run` has rejected.
   */
  get failures(): ReadonlyMap<string, unknown> {
    return this.health.failures();
  }

  /** By log, how many positions its checkpoint is behind the last known head. Empty unless this object runs. */
  get lag(): ReadonlyMap<string, bigint> {
    const lag = new Map<string, bigint>();
    for (const { name, head } of this.running ? this.logs.values() : []) {
      const applied = this.applied(name);
      lag.set(name, head > applied ? head - applied : 0n);
    }
    return lag;
  }

  /**
   * Runs until the signal aborts, and then finishes its current transaction. It retries failures, and reports them to
   * `onWarning`. It rejects if `transaction` is not one, its rights end, its only log is gone, or the client is closed.
   */
  async run(options: { signal?: AbortSignal } = {}): Promise<void> {
    checkShape('options', options, SHAPES.run);
    if (this.running) throw new VarveError('FAILED_PRECONDITION', `${this.description} is already running`);
    this.running = true;
    this.health.fatal = undefined;
    const over = new AbortController();
    const signal = AbortSignal.any([over.signal, ...(options.signal ? [options.signal] : [])]);
    const cancelExitWarning = warnIfRunningAtExit(this.description, this.client.cluster.signals(options));
    const tasks = [
      this.work(signal),
      ...this.clusters.map((cluster) => this.watch(cluster, signal)),
      ...this.clusters.map((cluster) => this.health.probe(cluster, this.options.logPrefix ?? this.logName, signal)),
    ];
    try {
      await Promise.race(tasks);
    } catch (error) {
      if (options.signal?.aborted && hasCode(error, 'ABORTED')) return;
      this.health.fatal = error;
      throw error;
    } finally {
      cancelExitWarning();
      over.abort();
      await Promise.allSettled(tasks);
      this.stored.clear();
      this.running = false;
    }
  }

  /**
   * Waits until the events up to a position are applied. A projection of a prefix needs the `log`. If this object is not
   * running, it polls the checkpoint, and always finishes a poll, so set the driver's timeouts. After the timeout it is
   * `DEADLINE_EXCEEDED`, with the `cause` if known.
   */
  async waitFor(upTo: bigint, options: CallOptions & { log?: string } = {}): Promise<void> {
    checkShape('options', options, SHAPES.waitFor);
    const log = options.log === undefined ? this.logName : text('log', options.log);
    if (!this.covers(log)) throw invalid('log', `${this.description} does not cover the log ${log}`);
    const deadline = clock.now() + this.client.cluster.timeout(options);
    position('position', upTo);
    while ((this.running ? this.applied(log) : await this.poll(log, upTo, deadline, options)) < upTo) {
      if (clock.now() >= deadline) {
        const cause = this.failures.get(log) ?? this.failures.get(ALL_LOGS);
        const message = `${this.description} has not reached position ${upTo} of the log ${log}`;
        throw new VarveError('DEADLINE_EXCEEDED', message, { cause });
      }
      await this.changed(Math.min(deadline - clock.now(), this.running ? 1_000 : POLL_MS), options.signal);
    }
    const [info, { identity }] = [this.logs.get(log), this.client.log(log)];
    // The position may be one of the log that this one has replaced.
    if (this.running && info && identity && identity !== formatUuid(info.logIdentity)) {
      const message = `expected log identity ${identity}, found ${formatUuid(info.logIdentity)}`;
      throw new VarveError('LOG_IDENTITY_MISMATCH', message);
    }
  }

  private async poll(log: string, wanted: bigint, deadline: number, { signal }: CallOptions): Promise<bigint> {
    const stored = await this.checkpoints.poll(log, deadline).catch((cause: unknown) => {
      if (cause instanceof VarveError || clock.now() < deadline) throw cause;
      throw new VarveError('DEADLINE_EXCEEDED', `${this.description} cannot read its checkpoint in time`, { cause });
    });
    if (!stored) return 0n;
    const handle = this.client.log(log);
    if (stored.position >= wanted && !handle.identity) {
      const timeoutMs = Math.min(IDENTITY_TIMEOUT_MS, Math.max(1, Math.floor(deadline - clock.now())));
      await handle.head({ signal, timeoutMs }).catch((cause: unknown) => {
        if (!(cause instanceof VarveError) || signal?.aborted) throw cause;
        // Reading the tables needs neither the cluster nor a right to the log.
        const message = `${this.description} cannot check whether the log ${log} was replaced: ${cause.message}`;
        this.client.cluster.warn(new VarveError(cause.code, message, { cause }));
      });
    }
    return positionIn(log, handle.identity ?? stored.identity, stored);
  }

  private get logName(): string {
    return this.options.log || this.client.name;
  }

  private covers(log: string): boolean {
    return this.options.logPrefix === undefined ? log === this.logName : log.startsWith(this.options.logPrefix);
  }

  private applied(log: string): bigint {
    const [stored, info] = [this.stored.get(log), this.logs.get(log)];
    return info && stored?.identity === formatUuid(info.logIdentity) && stored.position > 0n ? stored.position : 0n;
  }

  private async changed(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    const signals = this.client.cluster.signals({ signal });
    throwIfAborted(signals);
    await new Promise<void>((resolve) => {
      const wake = () => {
        clock.clearTimeout(timer);
        unlisten();
        this.waiters.delete(wake);
        resolve();
      };
      const timer = clock.setTimeout(wake, timeoutMs);
      const unlisten = onAbort(signals, wake);
      this.waiters.add(wake);
    });
  }

  private notify(): void {
    for (const wake of this.waiters) wake();
  }

  private async watch(cluster: Cluster, signal: AbortSignal): Promise<void> {
    const { logPrefix } = this.options;
    // A watch would report nothing for a missing log or right.
    if (logPrefix === undefined) await this.client.log(this.logName).head({ signal }).catch(ignoreRetriable);
    for await (const { changed, dropped } of watchLogs(
      cluster,
      logPrefix ?? this.logName,
      cluster.signals({ signal }),
    )) {
      if (changed.length + dropped.length === 0 && logPrefix !== undefined && this.clusters.length === 1)
        cluster.warn(
          new VarveError('LOG_NOT_FOUND', `${this.description} finds no log ${logPrefix}* that its token may read`),
        );
      for (const info of changed.filter(({ name }) => this.covers(name))) {
        if (info.name === 'default' && cluster !== this.client.cluster) continue;
        // The cluster that a log has left may report later than the one that serves it.
        if (!info.movedTo || !this.logs.has(info.name)) this.logs.set(info.name, info);
        this.checkDue(info);
      }
      for (const name of dropped) if (this.logs.has(name)) this.due.add(name);
      this.notify();
    }
  }

  private checkDue(info: LogInfo): void {
    const { identity, position } = this.stored.get(info.name) ?? {
      identity: formatUuid(info.logIdentity),
      position: 0n,
    };
    if (info.movedTo || position !== info.head || identity !== formatUuid(info.logIdentity)) this.due.add(info.name);
  }

  private async work(signal: AbortSignal): Promise<void> {
    const nextDue = () => {
      for (const log of this.due) if (this.health.mayTry(log)) return this.logs.get(log);
      return undefined;
    };
    for (let reloadAt = 0; ;) {
      throwIfAborted(this.client.cluster.signals({ signal }));
      if (this.transactions.refusal) throw this.transactions.refusal;
      const log = this.health.retries.has(ALL_LOGS) ? undefined : nextDue();
      if (clock.now() >= reloadAt && this.health.mayTry(ALL_LOGS)) {
        if (await this.reload(reloadAt === 0)) reloadAt = clock.now() + RELOAD_MS;
      } else if (log) {
        await this.takeTurn(log, signal);
      } else {
        await this.changed(this.health.retries.size > 0 ? 100 : 1_000, signal);
      }
      this.notify();
    }
  }

  private async reload(first: boolean): Promise<boolean> {
    const watchdog = this.health.watchdog(ALL_LOGS, 'reading its checkpoints', 'the database does not respond');
    try {
      if (first) await this.checkpoints.checkTransactions();
      this.stored = await this.checkpoints.load();
    } catch (error) {
      if (hasCode(error, 'INVALID_ARGUMENT')) throw error;
      this.stored.clear();
      this.health.failed(ALL_LOGS, 'cannot use the table of CHECKPOINT_DDL', error);
      return false;
    } finally {
      clock.clearTimeout(watchdog);
    }
    this.health.retries.delete(ALL_LOGS);
    for (const info of this.logs.values()) this.checkDue(info);
    return true;
  }

  private async takeTurn(info: LogInfo, signal: AbortSignal): Promise<void> {
    const { name } = info;
    this.due.delete(name);
    const why = 'a handler or the database is slow or hangs, here or in an instance that has locked the checkpoint';
    const watchdog = this.health.watchdog(name, `in the log ${name}`, why);
    try {
      if (await this.applyBatch(info, signal)) this.due.add(name);
      this.health.retries.delete(name);
    } catch (error) {
      throwIfAborted(this.client.cluster.signals({ signal }));
      if (this.transactions.refusal) throw this.transactions.refusal;
      if (this.logs.has(name)) {
        this.due.add(name);
        // Single events, so that all before the failing one are applied.
        this.batchSizes.set(name, 1);
        this.health.failed(name, `has failed in the log ${name} after position ${this.applied(name)}`, error);
      } else if (this.options.logPrefix === undefined) throw error;
      else if (hasCode(error, 'LOG_MOVED')) this.client.cluster.warn(error as VarveError);
    } finally {
      clock.clearTimeout(watchdog);
    }
  }

  /** Returns whether more events may be waiting. */
  private async applyBatch(info: LogInfo, signal: AbortSignal): Promise<boolean> {
    const { name, logIdentity } = info;
    const { onMissing } = this.options;
    const filter = this.filter ?? ALL_BUT_TIMERS;
    const identity = formatUuid(logIdentity);
    const after = positionIn(name, identity, this.stored.get(name));
    const limit = this.batchSizes.get(name) ?? MAX_BATCH;
    const options = { filter, fromPosition: after + 1n, limit, tellErasures: true, tellMissing: !!onMissing, signal };
    const read = new Read(this.client.log(name).route, new LogState(name, asBuffer(logIdentity)), options);
    const events: RecordedEvent[] = [];
    try {
      for await (const event of read.events()) events.push(event);
    } catch (error) {
      // Unless another cluster has reported it meanwhile.
      if ((hasCode(error, 'LOG_NOT_FOUND') || hasCode(error, 'LOG_MOVED')) && this.logs.get(name) === info)
        for (const state of [this.logs, this.due, this.health.retries, this.batchSizes]) state.delete(name);
      throw error;
    }
    const head = read.head ?? 0n;
    const to = events[limit - 1]?.position ?? head;
    if (to <= after) return false;
    const position = await this.checkpoints.advance(name, identity, [after, to], async (transaction, stored) => {
      for (const event of events) {
        if (event.position <= stored) continue;
        const result = await this.handle(event, transaction.connection(), name);
        // Calling a generator function runs none of its code.
        if (isGeneratorObject(result)) throw new TypeError('a handler must not be a generator');
      }
    });
    this.stored.set(name, { identity, position });
    if (2 * limit < MAX_BATCH) this.batchSizes.set(name, 2 * limit);
    else this.batchSizes.delete(name);
    return position < head;
  }

  private handle(event: RecordedEvent, connection: T, log: string): unknown {
    const { handler, onErased, onMissing } = this.options;
    if (event.type === OwnType.MISSING) return onMissing?.(event, connection, log);
    if (event.type === OwnType.ERASED || !this.selects(event.source)) return undefined;
    if (event.type !== OwnType.ERASURE_NOTICE)
      return this.client.cluster.tracing.project(this.name, event, () => handler(event, connection, log));
    if (!onErased && !this.warned) {
      this.warned = true;
      const message = `${this.description} has no onErased, so its tables may keep erased data`;
      this.client.cluster.warn(new VarveError('EVENTS_GONE', message));
    }
    return onErased?.(toErasureNotice(event), connection, log);
  }

  /** As in groups, system sources are selected only by name: a device chooses its intents' types. */
  private selects(source: string): boolean {
    if (!SYSTEM_SOURCE.test(source)) return true;
    const { anyOf = [], sourcePrefixes = [] } = this.filter ?? {};
    const named = [...anyOf.map((item) => item.source ?? ''), ...sourcePrefixes];
    return named.some((name) => SYSTEM_SOURCE.test(name) && source.startsWith(name));
  }
}

function ignoreRetriable(error: unknown): void {
  if (!isRetriable(error)) throw error;
}
