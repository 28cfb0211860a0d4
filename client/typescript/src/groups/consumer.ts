import { hostname } from 'node:os';
import { integer, invalid, text } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { clock, nextTurn } from '../clock.js';
import { VarveError } from '../errors.js';
import { toRecordedEvent } from '../events.js';
import { warnIfRunningAtExit } from '../exit-warning.js';
import { fromFilter } from '../filter-messages.js';
import type { ConsumeResponse, GroupName, Join } from '../generated/varve/v1/group_service.js';
import { locateOrPause, type Route } from '../routing/route.js';
import type { Cluster } from '../transport/cluster.js';
import { isRetriable } from '../transport/failure.js';
import { Backoff, Bell, onAbort, throwIfAborted } from '../waiting.js';
import { toMillis } from '../wire.js';
import { ConsumeStream } from './consume-stream.js';
import { type DispatchOptions, HandlerDispatch } from './handler-dispatch.js';
import { HandlerPool, MAX_DELAY_MS, TIME_SLICE_MS } from './handler-pool.js';
import { unappliedSettings } from './messages.js';
import { OpenDeliveries } from './open-deliveries.js';
import type { OpenDelivery } from './open-delivery.js';
import { warnOfParkedSources } from './parked-check.js';
import type { Handler } from './types.js';

/** How long the leader holds the deliveries of a disconnected consumer. */
const GRACE_MS = 5_000;
/** With the backoff, this keeps attempts to rejoin within a second of each other. */
const MAX_RETRY_AFTER_MS = 500;
const MAX_CLAIMS = 8192;
/** How many timed-out handlers may still run, beyond the concurrency. */
const MAX_EXTRA_ABANDONED = 64;

/** Consumes a group over one stream after the other, and keeps its deliveries across them. */
export class Consumer {
  private readonly join: Omit<Join, 'claims'>;
  private readonly dispatch: HandlerDispatch;
  private readonly pool: HandlerPool;
  private readonly deliveries = new OpenDeliveries((answer) => this.stream?.answer(answer));
  private stream: ConsumeStream | undefined;
  /** The group's ack timeout. */
  private timeoutMs = 0;
  /** While disconnected: from when the leader may give the deliveries to others. */
  private graceDeadline = Infinity;
  /** While stopping: when running handlers are abandoned. */
  private stopDeadline = Infinity;
  /** Thrown after a graceful stop. */
  private failure: VarveError | undefined;
  private timer: NodeJS.Timeout | undefined;
  private parkedCheck: Promise<void> | undefined;
  private readonly over = new AbortController();
  private readonly backoff = new Backoff(MAX_RETRY_AFTER_MS);
  private readonly bell = new Bell();

  constructor(
    private readonly client: ClientContext,
    private readonly route: Route,
    private readonly group: GroupName,
    handler: Handler,
    private readonly options: DispatchOptions,
  ) {
    this.dispatch = new HandlerDispatch(client, group.name, handler, options);
    this.pool = new HandlerPool(integer('concurrency', options.concurrency ?? 1, 1, 1024), {
      handle: (delivery) => this.handle(delivery),
      timedOut: (delivery) => this.dispatch.reportTimeout(delivery, delivery.timeoutMs),
      wake: this.bell.ring,
    });
    this.join = {
      group,
      consumer: text('consumer', options.consumer ?? `${hostname().slice(0, 100)}:${process.pid}`),
      batchEvents: integer('batchEvents', options.batchEvents ?? 1, 1, 1000),
      resumable: true,
      knowsFieldErasures: true,
    };
  }

  /** Settles only when every handler has ended or was abandoned. */
  async run(): Promise<void> {
    const signals = this.route.home.signals();
    const what = `a consumer of the group ${this.group.name}`;
    const isStopped = () => this.options.signal?.aborted;
    if (isStopped()) return;
    const unlisten = onAbort([this.options.signal], () => this.stop());
    const cancelExitWarning = warnIfRunningAtExit(what, [...signals, this.options.signal]);
    try {
      while (this.needsStream()) {
        const cluster = await locateOrPause(this.route, what, this.backoff, signals);
        if (!cluster) continue;
        const stream = await this.useStream(cluster);
        throwIfAborted(signals);
        if (!stream.failure) break;
        const failure = this.route.failed(cluster, stream.failure);
        if (!isRetriable(failure)) throw failure;
        cluster.blame(stream.address, failure);
        await cluster.pauseEndless(what, this.backoff, failure, signals);
      }
      if (this.failure) throw this.failure;
      // A group whose only events are parked is idle at once.
      if (!isStopped()) await this.parkedCheck;
    } finally {
      this.over.abort();
      unlisten();
      cancelExitWarning();
      this.pool.cancelRunning('the consumer has ended');
      while (this.pool.running.size > 0) await this.bell.rung();
      clock.clearInterval(this.timer);
    }
  }

  private get stopping(): boolean {
    return this.stopDeadline < Infinity;
  }

  private stop(failure?: VarveError): void {
    this.failure ??= failure;
    this.stopDeadline = Math.min(this.stopDeadline, clock.now() + this.timeoutMs);
    this.bell.ring();
  }

  /** A stopping consumer rejoins only while its answers can still take effect. */
  private needsStream(): boolean {
    if (!this.stopping) return true;
    return this.deliveries.size > 0 && clock.now() < Math.min(this.graceDeadline, this.stopDeadline);
  }

  private mayStartHandlers(): boolean {
    return this.stream?.isJoined() === true && !this.stopping;
  }

  private async useStream(cluster: Cluster): Promise<ConsumeStream> {
    // Deliveries do not move with their log, and their numbers may be in use in the new cluster.
    if (cluster !== this.stream?.cluster) this.deliveries.rejoined(new Set());
    const join = { ...this.join, claims: this.deliveries.claims() };
    const stream = new ConsumeStream(
      cluster,
      cluster.nodes.leaderOrAny(),
      join,
      (response) => this.receive(response),
      this.bell.ring,
    );
    this.stream = stream;
    while (!stream.ended) {
      const changed = this.bell.rung();
      const drained = stream.isJoined() && this.stopping && this.pool.running.size === 0;
      const freeSlots = this.pool.concurrency - this.pool.running.size;
      // A synchronous handler would hold up whatever is not written before it starts.
      await this.flush();
      if (this.mayStartHandlers()) this.pool.start(freeSlots);
      else if (drained) stream.leave();
      else if (!stream.isJoined() && !this.needsStream()) stream.end(undefined);
      await changed;
    }
    this.graceDeadline = Math.min(this.graceDeadline, clock.now() + (stream.silent ? 0 : GRACE_MS));
    this.checkDeadlines();
    return stream;
  }

  /** Sends answers, renewals and credit. */
  private async flush(): Promise<void> {
    if (this.stream?.isJoined()) this.deliveries.renew(this.timeoutMs);
    this.pool.handBack((delivery) => this.stopping || delivery.isCancelled());
    await this.stream?.flush(this.stopping ? 0 : Math.min(this.pool.demand, MAX_CLAIMS - this.deliveries.size));
  }

  private receive({ group, kept, deliveries, confirmed, late, cancelled, idle }: ConsumeResponse): void {
    if (group) {
      this.timeoutMs = toMillis(group.timeToAnswer);
      this.dispatch.filter = group.filter && fromFilter(group.filter);
      this.graceDeadline = Infinity;
      this.parkedCheck ??= warnOfParkedSources(this.route, this.group, this.over.signal);
      this.deliveries.rejoined(new Set(kept));
      clock.clearInterval(this.timer);
      this.timer = clock.setInterval(() => this.checkDeadlines(), Math.min(100, this.timeoutMs / 10));
    } else {
      // A node that lets the consumer join and fails at once must not reset the backoff.
      this.backoff.reset();
    }
    try {
      for (const setting of group ? unappliedSettings(this.options, group) : [])
        this.client.cluster.warn(
          invalid(
            setting,
            `is ignored by a consumer of an existing group, and the group ${this.group.name} has another value`,
          ),
        );
      for (const delivery of deliveries) {
        // Reactions to the events of a replaced log would all fail, and park every source.
        this.client
          .log(delivery.log || 'default')
          .state.learn(delivery.logIdentity, delivery.events.at(-1)?.position ?? 0n);
        this.pool.add(this.deliveries.add(delivery));
      }
    } catch (mismatch) {
      this.stream?.end(mismatch as VarveError);
    }
    for (const number of confirmed) if (this.deliveries.confirm(number)) this.options.onConfirmed?.(number);
    for (const number of [...late, ...cancelled]) this.deliveries.close(number);
    if (idle && this.options.untilIdle) this.stop();
  }

  private checkDeadlines(): void {
    const { pool } = this;
    const now = clock.now();
    if (now >= this.graceDeadline) pool.cancelRunning('the consumer is disconnected');
    pool.checkTimeouts(this.timeoutMs);
    if (!this.stopping && pool.abandoned > pool.concurrency + MAX_EXTRA_ABANDONED) {
      const message = `${pool.abandoned} handlers of the group ${this.group.name} have timed out and are still running`;
      this.stop(new VarveError('HANDLER_FAILED', `${message}; end them when context.signal aborts`));
    }
    if (now >= this.stopDeadline)
      for (const delivery of pool.running) pool.abandon(delivery, 'the consumer has stopped');
    this.bell.ring();
  }

  private async handle(delivery: OpenDelivery): Promise<void> {
    delivery.timeoutMs = this.timeoutMs;
    const began = clock.now();
    let sliceEnd = began + TIME_SLICE_MS;
    for (const event of delivery.message.events) {
      if (delivery.handled > 0 && clock.now() > sliceEnd) {
        // Timers and I/O must run during a batch of synchronous handlers. The pause counts for no handler.
        delivery.timedFrom = Infinity;
        await nextTurn();
        await this.flush();
        sliceEnd = clock.now() + TIME_SLICE_MS;
      }
      if (delivery.finalAnswer || delivery.isCancelled() || !this.mayStartHandlers()) break;
      delivery.timedFrom = clock.now();
      await this.dispatch.handle(delivery, toRecordedEvent(event));
      if (clock.now() - began > MAX_DELAY_MS) break;
    }
    delivery.finish();
  }
}
