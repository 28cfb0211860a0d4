import { invalid } from '../checks.js';
import { clock } from '../clock.js';
import { VarveError } from '../errors.js';
import type { Append } from '../generated/varve/v1/append.js';
import type { AppendStreamResponse } from '../generated/varve/v1/log_service.js';
import type { Route } from '../routing/route.js';
import type { Cluster } from '../transport/cluster.js';
import { fromDetail, isRetriable, unavailable } from '../transport/failure.js';
import { findLeader, type Found } from '../transport/leader-search.js';
import type { LogState } from '../transport/log-state.js';
import { Backoff, Bell, onAbort, sleep, throwIfAborted } from '../waiting.js';
import { AppendStream, MAX_SENT_BYTES } from './append-stream.js';
import { watchStream } from './leader-watch.js';
import { toAppended, toConflict } from './messages.js';
import { PendingAppend } from './pending-append.js';
import type { Appended, AppendOptions } from './types.js';

/** A larger request would break the stream instead of being refused by the log's limits. */
const MAX_APPEND_BYTES = 12 << 20;
const MAX_OPEN_BYTES = MAX_SENT_BYTES + (64 << 20);
/** Limits how long after its caller's deadline a node may still start an append. */
const MAX_EXTENSION_MS = 10_000;

/**
 * Sends the appends of one log to the leader, in order, and finds an answer for each. While an append must be sent
 * again, nothing newer is sent. An appender without work holds no stream and no timer.
 */
export class Appender {
  private waiting = new Set<PendingAppend>();
  /** Refused appends, which go to the front of the queue once the stream has answered all others. */
  private again: PendingAppend[] = [];
  private openCount = 0;
  private openBytes = 0;
  private running = false;
  /** Whether the stream is given up once it has answered everything. */
  private leaving = false;
  /** The leader to turn to without a search, in which its predecessor might still answer first. */
  private nextLeader: (Found & { cluster: Cluster }) | undefined;
  /** Why there is no stream, if one was sought. */
  private trouble: VarveError | undefined;
  /** Whether the stream has reported an unknown outcome. */
  private sawUnknown = false;
  /** No attempt times out before this time. */
  private minDeadline = 0;
  private readonly backoff = new Backoff();
  private readonly bell = new Bell();

  constructor(
    private readonly route: Route,
    private readonly log: LogState,
  ) {}

  /** @param logIdentity that of the log for which the conditions were made */
  append(append: Append, options: AppendOptions, logIdentity: Buffer): Promise<Appended> {
    return new Promise((resolve, reject) => {
      const signals = this.route.home.signals(options);
      const timeoutMs = this.route.home.timeout(options);
      throwIfAborted(signals);
      const { conditions = [] } = options;
      const pending = new PendingAppend(append, conditions, logIdentity, clock.now() + timeoutMs, (outcome) => {
        clock.clearTimeout(timer);
        unlisten();
        this.waiting.delete(pending);
        this.openCount--;
        this.openBytes -= pending.size;
        if (outcome instanceof VarveError) reject(outcome);
        else resolve(outcome);
      });
      this.admit(pending);
      const timer = clock.setTimeout(() => {
        pending.expire(this.trouble);
      }, timeoutMs);
      const unlisten = onAbort(signals, (error) => {
        pending.giveUp(error);
      });
      if (this.running) this.bell.ring();
      else void this.run();
    });
  }

  private admit(pending: PendingAppend): void {
    if (pending.size > MAX_APPEND_BYTES) {
      throw invalid(
        'append.events',
        `has about ${pending.size} bytes, and no node takes more than ${MAX_APPEND_BYTES}`,
      );
    }
    const most = this.route.home.appendWindow + this.route.home.appendQueue;
    if (this.openCount >= most || this.openBytes + pending.size > MAX_OPEN_BYTES) {
      const has = `${this.openCount} unanswered appends of ${this.openBytes} bytes`;
      const takes = `${most} (appendWindow + appendQueue) of ${MAX_OPEN_BYTES} bytes`;
      throw new VarveError('OVERLOADED', `this client has ${has}, and takes ${takes}`);
    }
    this.openCount++;
    this.openBytes += pending.size;
    this.waiting.add(pending);
  }

  private async run(): Promise<void> {
    this.running = true;
    let pauseMs = 0;
    while (this.waiting.size > 0) {
      try {
        if (pauseMs > 0) await sleep(pauseMs, this.route.home.signals());
        pauseMs = 0;
        await this.useCluster(await this.route.locate(this.route.home.signals()));
      } catch (thrown) {
        const error =
          thrown instanceof VarveError ? thrown : new VarveError('INTERNAL', String(thrown), { cause: thrown });
        // One node's own fault need not be the next one's.
        if (isRetriable(thrown) || (error === thrown && error.code === 'INTERNAL')) {
          this.trouble = error;
          pauseMs = this.backoff.next(error.retryAfterMs);
        } else {
          for (const pending of this.waiting) pending.giveUp(error);
        }
      }
    }
    this.running = false;
    this.nextLeader = undefined;
  }

  private async useCluster(cluster: Cluster): Promise<void> {
    try {
      await this.useStream(cluster, await this.findNode(cluster));
    } catch (error) {
      throw this.route.failed(cluster, error);
    }
  }

  private async findNode(cluster: Cluster): Promise<string> {
    const { address, head } =
      this.nextLeader?.cluster === cluster ? this.nextLeader : await findLeader(cluster, this.log.name);
    this.nextLeader = undefined;
    // Another log is left to refuse the appends itself: if it was restored from this one, it knows which have landed.
    if (this.log.knownHead === undefined || !this.log.isAnother(head.logIdentity))
      this.log.learn(head.logIdentity, head.head);
    return address;
  }

  /** Returns if the stream was left in good order, and throws if it broke. */
  private async useStream(cluster: Cluster, address: string): Promise<void> {
    const stream = new AppendStream(cluster, this.log, address, this.answered.bind(this, cluster), this.bell.ring);
    this.trouble = undefined;
    this.leaving = false;
    const unwatch = watchStream(cluster, this.log.name, stream, (leader) => {
      this.nextLeader = leader && { ...leader, cluster };
      this.leaving = true;
      this.bell.ring();
    });
    try {
      await this.feed(cluster, stream);
    } finally {
      const failed = this.sawUnknown || stream.failure !== undefined;
      this.sawUnknown = false;
      unwatch();
      stream.end(unavailable('the client has left the stream'));
      this.requeue(stream.sent);
      if (failed) this.extendTimeouts();
    }
  }

  /**
   * A stream can end when an append times out in flight. The oldest append of a backlog always has almost no time left,
   * and would end each new stream in turn. So all get until the backlog's last deadline.
   */
  private extendTimeouts(): void {
    for (const { deadline } of this.waiting) this.minDeadline = Math.max(this.minDeadline, deadline);
    this.minDeadline = Math.min(this.minDeadline, clock.now() + MAX_EXTENSION_MS);
  }

  private async feed(cluster: Cluster, stream: AppendStream): Promise<void> {
    while (!stream.failure) {
      const knownHead = this.log.knownHead;
      if (this.again.length === 0 && !this.leaving && knownHead !== undefined) {
        stream.send(this.waiting, knownHead, this.minDeadline);
      } else if (stream.sent.length === 0) {
        if (this.again.length > 0) {
          const leastMs = this.again.reduce(
            (most, { lastFailure }) => Math.max(most, lastFailure?.retryAfterMs ?? 0),
            0,
          );
          this.requeue([]);
          await sleep(this.backoff.next(leastMs), this.route.home.signals());
        }
        if (this.leaving || knownHead === undefined) return;
        continue;
      }
      await this.bell.rung();
    }
    const { failure } = stream;
    // A node that refuses the whole call, as for a wrong token, has read no append.
    const turnedDown = !stream.answeredAny && !isRetriable(failure) && failure.code !== 'INTERNAL';
    for (const pending of stream.sent) {
      if (turnedDown) pending.refused(failure);
      else pending.lastFailure = failure;
    }
    cluster.blame(stream.address, failure);
    throw failure;
  }

  private requeue(unanswered: readonly PendingAppend[]): void {
    this.waiting = new Set([...this.again, ...unanswered, ...this.waiting].filter((pending) => pending.open));
    this.again = [];
  }

  private answered(
    cluster: Cluster,
    pending: PendingAppend,
    { logIdentity, appended, conflict, error }: AppendStreamResponse,
  ): void {
    if (error) {
      this.refused(pending, this.route.failed(cluster, fromDetail(error)));
      return;
    }
    this.backoff.reset();
    try {
      // A node replays an answer of another log only if its own was restored from that one.
      if (!(appended?.replayed && this.log.isAnother(logIdentity)))
        this.log.learn(logIdentity, appended?.lastPosition ?? 0n);
    } catch (mismatch) {
      pending.giveUp(mismatch as VarveError);
      return;
    }
    const outcome = appended ? toAppended(appended, this.log) : conflict && toConflict(conflict, pending.conditions);
    if (outcome) pending.finish(outcome);
    else pending.giveUp(new VarveError('INTERNAL', "the node's answer makes no sense"));
  }

  private refused(pending: PendingAppend, error: VarveError): void {
    pending.refused(error);
    this.sawUnknown ||= error.code === 'OUTCOME_UNKNOWN';
    // The client has idled while others appended a whole window. The search for a new stream brings a newer head.
    const renamed = error.code === 'FATE_UNKNOWN' && pending.rename();
    if (renamed || isRetriable(error)) {
      this.again.push(pending);
      this.leaving ||= error.code !== 'OVERLOADED';
    } else {
      pending.giveUp(error);
    }
  }
}
