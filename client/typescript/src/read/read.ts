import { atMostOne, integer, optionalPosition } from '../checks.js';
import { clock } from '../clock.js';
import { OwnType, type RecordedEvent, toRecordedEvent } from '../events.js';
import { toSelection } from '../filter-messages.js';
import type { Selection } from '../filters.js';
import {
  LogServiceService,
  ReadRequest,
  type ReadResponse,
  type RemovalCounts,
} from '../generated/varve/v1/log_service.js';
import type { FreshnessOptions } from '../options.js';
import type { Route } from '../routing/route.js';
import { FIRST_ATTEMPT_MS } from '../transport/cluster.js';
import type { LogState } from '../transport/log-state.js';
import { Backoff, sleep, throwIfAborted } from '../waiting.js';
import { answersOf, checkOrder, mayResume } from './resume.js';

/** Which events to read. Here `timeoutMs` bounds each wait for the nodes, not the whole read. */
export interface ReadOptions extends Selection, FreshnessOptions {
  /** The position to begin with. Default: the first, or backward the last. */
  fromPosition?: bigint;
  /** Instead, the version of `source` to begin with. */
  fromVersion?: bigint;
  /** Newest first. */
  backward?: boolean;
  /** At most so many events, from 1. Default: all. */
  limit?: number;
}

/** @internal */
export function toConsistency({ local = false, atLeast }: FreshnessOptions): { local: boolean; atLeast: bigint } {
  return { local, atLeast: optionalPosition('atLeast', atLeast) ?? 0n };
}

/**
 * One read, whatever nodes answer it. It ends at the head that its first answer names.
 *
 * @internal
 */
export class Read {
  /** The head that the read answers from, once a node has answered. */
  head: bigint | undefined;
  /** The log's counts of erased and expired events, if the first answer has them. */
  removals: RemovalCounts | undefined;
  /** The request for what has not been received yet. */
  private readonly rest: ReadRequest;
  private readonly step: bigint;
  private lastPosition: bigint | undefined;
  private complete = false;

  /** @param atLeader whether to prefer the leader, which a linearizable read would otherwise have to ask */
  constructor(
    private readonly route: Route,
    private readonly log: LogState,
    private readonly options: ReadOptions,
    private readonly atLeader = !options.local,
  ) {
    atMostOne(options, 'fromPosition', 'fromVersion');
    this.step = options.backward ? -1n : 1n;
    this.rest = ReadRequest.create({
      ...toSelection(options),
      fromPosition: optionalPosition('fromPosition', options.fromPosition),
      fromVersion: optionalPosition('fromVersion', options.fromVersion),
      backward: options.backward,
      limit: options.limit === undefined ? 0n : BigInt(integer('limit', options.limit, 1, Number.MAX_SAFE_INTEGER)),
      consistency: toConsistency(options),
    });
  }

  /** @param timeoutOf whether `timeoutMs` limits each wait for a node, or the whole read */
  async *events(timeoutOf: 'wait' | 'read' = 'wait'): AsyncGenerator<RecordedEvent, void> {
    const { route, log } = this;
    const signals = route.home.signals(this.options);
    const timeoutMs = route.home.timeout(this.options);
    const backoff = new Backoff();
    let deadline = clock.now() + timeoutMs;
    for (let attemptMs = FIRST_ATTEMPT_MS; !this.complete;) {
      const cluster = await route.locate(signals, deadline);
      const address = this.atLeader ? cluster.nodes.leaderOrAny() : cluster.nodes.any();
      const began = clock.now();
      const patience = {
        millis: Math.min(attemptMs, deadline - began),
        isStuck: () => {
          attemptMs *= 2;
          return Promise.resolve(true);
        },
      };
      try {
        for await (const answer of answersOf(
          cluster,
          address,
          LogServiceService.read,
          { ...this.rest, ...log.named },
          patience,
          signals,
        )) {
          for (const event of this.accept(answer)) {
            throwIfAborted(signals);
            yield event;
          }
          backoff.reset();
          if (timeoutOf === 'wait') deadline = clock.now() + timeoutMs;
          patience.millis = Math.min(attemptMs, Math.max(1, deadline - clock.now()));
        }
        return;
      } catch (thrown) {
        const error = route.failed(cluster, thrown);
        if (!mayResume(error, this.lastPosition ?? 0n, log.knownHead)) throw error;
        cluster.blameAttempt(address, error, patience.millis, clock.now() - began);
        const pause = backoff.next(error.retryAfterMs);
        if (clock.now() + pause >= deadline) throw error;
        await sleep(pause, signals);
      }
    }
  }

  /** Returns the events of an answer that belong to the read, and moves the place to resume from behind them. */
  private accept(answer: ReadResponse): RecordedEvent[] {
    const { rest, step } = this;
    this.log.learn(answer.logIdentity, answer.head);
    if (this.head === undefined) this.removals = answer.removals;
    const head = (this.head ??= this.pin(answer.head));
    const events = [];
    for (const event of answer.events) {
      // A node that takes over may have a newer head. Word of missing events may begin before the old one.
      if (this.complete || (event.position > head && rest.backward)) continue;
      if (event.position > head && event.type !== OwnType.MISSING) break;
      checkOrder(this.options, this.lastPosition, event, step);
      events.push(toRecordedEvent(event));
      this.passed(event.position);
      if (rest.source !== undefined) [rest.fromPosition, rest.fromVersion] = [undefined, event.version + step];
      if (rest.fromVersion === 0n || (rest.limit > 0n && --rest.limit === 0n)) this.complete = true;
    }
    if (answer.lookedAt > 0n && rest.source === undefined) this.passed(answer.lookedAt);
    return events;
  }

  /** A node that takes over must have as much as the first one had. */
  private pin(head: bigint): bigint {
    const { rest } = this;
    rest.consistency = { local: this.options.local ?? false, atLeast: head };
    if (rest.backward && rest.fromVersion === undefined && (rest.fromPosition ?? head) >= head)
      rest.fromPosition = head;
    this.complete = head === 0n;
    return head;
  }

  private passed(position: bigint): void {
    this.lastPosition = position;
    this.rest.fromPosition = position + this.step;
    this.complete ||= this.rest.backward ? position <= 1n : position >= (this.head ?? 0n);
  }
}
