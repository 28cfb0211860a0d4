import { hostname } from 'node:os';
import { format } from 'node:util';
import { integer, invalid, text } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { VarveError } from '../errors.js';
import { toRecordedEvent } from '../events.js';
import { type ConsumeResponse, type GroupName, type Join, Verdict } from '../generated/varve/v1/group_service.js';
import { isRetriable } from '../transport/failure.js';
import { Backoff, Bell, onAbort, throwIfAborted } from '../waiting.js';
import { toMillis } from '../wire.js';
import { ConsumeStream } from './consume-stream.js';
import { EventContext } from './event-context.js';
import { OpenDelivery } from './open-delivery.js';
import { Prefetch } from './prefetch.js';
import type { ConsumeOptions, Handler } from './types.js';

/** Nodes keep 400 bytes of an error. */
const MAX_ERROR_LENGTH = 400;

/** Runs a handler for the deliveries of a group, over one stream after the other. */
export class Consumer {
  private readonly join: Join;
  private readonly concurrency: number;
  private readonly prefetch: Prefetch;
  private queued: OpenDelivery[] = [];
  /** Those of lost streams too: their handlers still count towards the concurrency. */
  private readonly running = new Set<OpenDelivery>();
  private stopping: boolean;
  private timeToAnswerMs = 0;
  /** Lets the loop look at the time of the deliveries. */
  private clock: NodeJS.Timeout | undefined;
  private readonly backoff = new Backoff();
  private readonly bell = new Bell();

  constructor(
    private readonly client: ClientContext,
    private readonly group: GroupName,
    private readonly handler: Handler,
    private readonly options: ConsumeOptions,
  ) {
    if (typeof handler !== 'function') throw invalid('handler', 'must be a function');
    this.concurrency = integer('concurrency', options.concurrency ?? 1, 1, 1024);
    this.prefetch = new Prefetch(this.concurrency);
    this.join = {
      group,
      consumer: text('consumer', options.consumer ?? `${hostname().slice(0, 100)}:${process.pid}`),
      batchEvents: integer('batchEvents', options.batchEvents ?? 1, 1, 1000),
    };
    this.stopping = options.signal?.aborted ?? false;
  }

  /** Ends, in whatever way, only when no handler runs any more. */
  async run(): Promise<void> {
    const { cluster } = this.client;
    const unlisten = onAbort([this.options.signal], () => {
      this.stopping = true;
      this.bell.ring();
    });
    try {
      while (!this.stopping) {
        const { address, failure } = await this.useStream();
        throwIfAborted(cluster.signals());
        if (!failure) return;
        if (!isRetriable(failure)) throw failure;
        cluster.blame(address, failure);
        await cluster.pauseEndless(
          `a consumer of the group ${this.group.name}`,
          this.backoff,
          failure,
          cluster.signals(),
        );
      }
    } finally {
      unlisten();
      while (this.running.size > 0) await this.bell.rung();
    }
  }

  private async useStream(): Promise<ConsumeStream> {
    const { cluster } = this.client;
    const heard = (response: ConsumeResponse) => {
      this.receive(stream, response);
    };
    const stream: ConsumeStream = new ConsumeStream(
      cluster,
      cluster.nodes.leaderOrAny(),
      this.join,
      heard,
      this.bell.ring,
    );
    while (!stream.ended) {
      this.checkTimes();
      this.startHandlers(stream);
      stream.flush(this.stopping ? 0 : this.concurrency + this.prefetch.size - this.running.size - this.queued.length);
      if (this.stopping && this.running.size === 0) stream.leave();
      await this.bell.rung();
    }
    clearInterval(this.clock);
    this.queued = [];
    for (const delivery of this.running) delivery.lose('its stream has ended');
    return stream;
  }

  private receive(stream: ConsumeStream, { group, deliveries, confirmed, late, idle }: ConsumeResponse): void {
    if (group) {
      this.timeToAnswerMs = toMillis(group.timeToAnswer);
      clearInterval(this.clock);
      this.clock = setInterval(this.bell.ring, Math.min(250, this.timeToAnswerMs / 4));
    } else {
      // A node that lets the consumer join and fails at once must not reset the pauses.
      this.backoff.reset();
    }
    for (const number of confirmed) this.options.onConfirmed?.(number);
    for (const delivery of this.running)
      if (late.includes(delivery.message.number)) delivery.lose('the node has taken it back');
    try {
      for (const delivery of deliveries) {
        // Reactions to the events of a replaced log would all fail, and park every source.
        this.client.log(delivery.log).state.learn(delivery.logIdentity, delivery.events.at(-1)?.position ?? 0n);
        this.queued.push(new OpenDelivery(delivery, this.timeToAnswerMs, stream.answer));
      }
    } catch (mismatch) {
      stream.end(mismatch as VarveError);
    }
    if (idle && this.options.untilIdle) this.stopping = true;
  }

  private checkTimes(): void {
    // A delivery that timed out in the queue would count as a failure of its event, so it goes back at half time.
    while (this.queued[0] && (this.stopping || this.queued[0].timeLeft < 0.5))
      this.queued.shift()?.answer(Verdict.VERDICT_HAND_BACK);
    for (const delivery of this.running) {
      if (delivery.timeLeft > 0 || delivery.signal.aborted) continue;
      delivery.lose('its time to answer has passed');
      const what = `a handler of the group ${this.group.name} has not finished ${delivery.message.events[0]?.source ?? ''}`;
      this.client.cluster.warn(
        new VarveError(
          'DEADLINE_EXCEEDED',
          `${what} within ${this.timeToAnswerMs} ms; call moreTime(), or raise timeToAnswerMs`,
        ),
      );
    }
  }

  private startHandlers(stream: ConsumeStream): void {
    while (!stream.ended && !this.stopping && this.running.size < this.concurrency) {
      const delivery = this.queued.shift();
      if (!delivery) return;
      if (delivery.timeLeft < 0.5) delivery.answer(Verdict.VERDICT_HAND_BACK);
      else void this.work(stream, delivery);
    }
  }

  private async work(stream: ConsumeStream, delivery: OpenDelivery): Promise<void> {
    const began = performance.now();
    this.running.add(delivery);
    await this.handle(delivery);
    this.running.delete(delivery);
    this.prefetch.handled(performance.now() - began);
    this.startHandlers(stream);
    this.bell.ring();
  }

  private async handle(delivery: OpenDelivery): Promise<void> {
    const { events, attempt } = delivery.message;
    for (const [handled, message] of events.entries()) {
      // The rest of a batch goes back in time, so that what was handled of it stays acknowledged.
      if (handled > 0 && (this.stopping || delivery.timeLeft < 0.5)) {
        delivery.answer(Verdict.VERDICT_HAND_BACK, handled);
        return;
      }
      const event = toRecordedEvent(message);
      const context = new EventContext(this.client, delivery, event, handled === 0 ? attempt : 1);
      try {
        try {
          await this.handler(event, context);
        } finally {
          await context.finish();
        }
      } catch (error) {
        const why = error instanceof Error ? error.message || error.name : format('%s', error);
        delivery.answer(Verdict.VERDICT_REFUSE, handled, why.slice(0, MAX_ERROR_LENGTH));
        return;
      }
    }
    delivery.answer(Verdict.VERDICT_ACKNOWLEDGE);
  }
}
