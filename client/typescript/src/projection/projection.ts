import { invalid, position, text } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { clock } from '../clock.js';
import { hasCode, VarveError } from '../errors.js';
import type { RecordedEvent } from '../events.js';
import { warnIfRunningAtExit } from '../exit-warning.js';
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
import { type Applier, MAX_BATCH, type ProjectedLog, type Watched } from './applier.js';
import { type Checkpoint, positionIn } from './checkpoints.js';
import { ALL_LOGS, Health } from './health.js';

/** How soon a database that has lost transactions is noticed. */
const RELOAD_MS = 5_000;
/** @internal */
export const POLL_MS = 50;
const IDENTITY_TIMEOUT_MS = 2_000;
const STUCK_IN_LOG =
  'a handler or the database is slow or hangs, here or in an instance that has locked the checkpoint';

/** The projections that are running, by client. */
const runningIn = new WeakMap<ClientContext, Set<Applier<unknown>>>();

/** Applies each event exactly once to a SQL database, in one transaction at a time. Any number of instances may run. */
export class Projection<T> {
  /** @internal */
  running = false;
  private readonly description: string;
  private readonly health: Health;
  private readonly logs = new Map<string, LogInfo>();
  private stored = new Map<string, Checkpoint>();
  /** The logs that may have new events, in the order of their turns. */
  private readonly due = new Set<string>();
  private readonly batchSizes = new Map<string, number>();
  private readonly waiters = new Set<() => void>();

  /** @internal */
  constructor(
    private readonly client: ClientContext,
    private readonly clusters: readonly Cluster[],
    private readonly applier: Applier<T>,
  ) {
    this.description = applier.description;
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
    const release = this.claimName();
    this.running = true;
    this.health.fatal = undefined;
    const over = new AbortController();
    const signal = AbortSignal.any([over.signal, ...(options.signal ? [options.signal] : [])]);
    const cancelExitWarning = warnIfRunningAtExit(this.description, this.client.cluster.signals(options));
    const tasks = [
      this.work(signal),
      ...this.clusters.map((cluster) => this.watch(cluster, signal)),
      ...this.clusters.map((cluster) =>
        this.health.probe(cluster, this.applier.options.logPrefix ?? this.applier.logName, signal),
      ),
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
      release();
    }
  }

  /** Returns the function that releases the name. */
  private claimName(): () => unknown {
    const applier = this.applier as Applier<unknown>;
    const others = runningIn.get(this.client) ?? new Set();
    const key = ({ name, options, logName }: Applier<unknown>) => `${name} ${options.logPrefix ?? logName}`;
    for (const other of others) if (key(other) === key(applier)) applier.shareNameWith(other);
    runningIn.set(this.client, others.add(applier));
    return () => others.delete(applier);
  }

  /**
   * Waits until the events up to a position are applied. A projection of a prefix needs the `log`. If this object is not
   * running, it polls the checkpoint, and always finishes a poll, so set the driver's timeouts. After the timeout it is
   * `DEADLINE_EXCEEDED`, with the `cause` if known.
   */
  async waitFor(upTo: bigint, options: CallOptions & { log?: string } = {}): Promise<void> {
    checkShape('options', options, SHAPES.waitFor);
    const log = options.log === undefined ? this.applier.logName : text('log', options.log);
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
    const stored = await this.applier.checkpoints.poll(log, deadline).catch((cause: unknown) => {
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

  private covers(log: string): boolean {
    return this.applier.options.logPrefix === undefined
      ? log === this.applier.logName
      : log.startsWith(this.applier.options.logPrefix);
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
    const { logPrefix } = this.applier.options;
    // A watch would report nothing for a missing log or right.
    if (logPrefix === undefined) await this.client.log(this.applier.logName).head({ signal }).catch(ignoreRetriable);
    for await (const { changed, dropped } of watchLogs(
      cluster,
      logPrefix ?? this.applier.logName,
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
      if (this.applier.transactions.refusal) throw this.applier.transactions.refusal;
      const log = this.health.retries.has(ALL_LOGS) ? undefined : nextDue();
      if (clock.now() >= reloadAt && this.health.mayTry(ALL_LOGS)) {
        if (await this.reload(reloadAt === 0, signal)) reloadAt = clock.now() + RELOAD_MS;
      } else {
        const hasRetried = await this.retryParked(signal);
        if (log) await this.takeTurn(log, signal);
        else if (!hasRetried) await this.changed(this.health.retries.size > 0 ? 100 : 1_000, signal);
      }
      this.notify();
    }
  }

  private async retryParked(signal: AbortSignal): Promise<boolean> {
    if (!this.applier.retry || this.health.retries.has(ALL_LOGS)) return false;
    const watchdog = this.health.watchdog(ALL_LOGS, 'retrying a parked source', STUCK_IN_LOG);
    const logs = (name: string) => {
      const info = this.logs.get(name);
      return info && this.projected(info);
    };
    return this.applier.retry(logs, signal).finally(() => clock.clearTimeout(watchdog));
  }

  private async reload(first: boolean, signal: AbortSignal): Promise<boolean> {
    const watched: Watched = (work) => {
      const watchdog = this.health.watchdog(ALL_LOGS, 'reading its checkpoints', 'the database does not respond');
      return work().finally(() => clock.clearTimeout(watchdog));
    };
    try {
      if (first) await this.applier.open(watched, signal);
      this.stored = await watched(() => this.applier.load());
    } catch (error) {
      if (error instanceof VarveError && !isRetriable(error)) throw error;
      this.stored.clear();
      this.health.failed(
        ALL_LOGS,
        `cannot use ${error instanceof VarveError ? 'its log' : this.applier.tables}`,
        error,
      );
      return false;
    }
    this.health.retries.delete(ALL_LOGS);
    for (const info of this.logs.values()) this.checkDue(info);
    return true;
  }

  private async takeTurn(info: LogInfo, signal: AbortSignal): Promise<void> {
    const { name } = info;
    this.due.delete(name);
    const watchdog = this.health.watchdog(name, `in the log ${name}`, STUCK_IN_LOG);
    try {
      if (await this.applyBatch(info, signal)) this.due.add(name);
      this.health.retries.delete(name);
    } catch (error) {
      throwIfAborted(this.client.cluster.signals({ signal }));
      if (this.applier.transactions.refusal) throw this.applier.transactions.refusal;
      if (this.logs.has(name)) {
        this.due.add(name);
        // Single events, so that all before the failing one are applied.
        this.batchSizes.set(name, 1);
        this.health.failed(name, `has failed in the log ${name} after position ${this.applied(name)}`, error);
      } else if (this.applier.options.logPrefix === undefined) throw error;
      else if (hasCode(error, 'LOG_MOVED')) this.client.cluster.warn(error as VarveError);
    } finally {
      clock.clearTimeout(watchdog);
    }
  }

  /** Returns whether more events may be waiting. */
  private async applyBatch(info: LogInfo, signal: AbortSignal): Promise<boolean> {
    const log = this.projected(info);
    const { name, identity } = log;
    const after = positionIn(name, identity, this.stored.get(name));
    const limit = this.batchSizes.get(name) ?? MAX_BATCH;
    const read = log.read({ ...this.applier.selection, fromPosition: after + 1n, limit, signal });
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
    const position = await this.applier.apply({ log, events, after, to });
    this.stored.set(name, { identity, position });
    if (2 * limit < MAX_BATCH) this.batchSizes.set(name, 2 * limit);
    else this.batchSizes.delete(name);
    return position < head;
  }

  private projected({ name, logIdentity }: LogInfo): ProjectedLog {
    return {
      name,
      identity: formatUuid(logIdentity),
      read: (options) => new Read(this.client.log(name).route, new LogState(name, asBuffer(logIdentity)), options),
    };
  }
}

function ignoreRetriable(error: unknown): void {
  if (!isRetriable(error)) throw error;
}
