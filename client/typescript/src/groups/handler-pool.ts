import { clock } from '../clock.js';
import type { OpenDelivery } from './open-delivery.js';
import { Prefetch } from './prefetch.js';

/** How long handlers may keep the event loop before answers and renewals are sent. */
export const TIME_SLICE_MS = 2;

/** How long a delivery may wait in the queue, and a handled event of a batch for its acknowledgement. */
export const MAX_DELAY_MS = 2_000;

/** The sources with a running handler, shared by all consumers of the process. */
const heldSources = new Set<string>();

/** What a pool needs from its consumer. */
interface PoolOwner {
  /** Handles and answers a delivery. Never rejects. */
  handle(delivery: OpenDelivery): Promise<void>;
  timedOut(delivery: OpenDelivery): void;
  /** Requests another call of `start`. */
  wake(): void;
}

/** Decides when deliveries are handled: within the concurrency, one per source, and for a limited time. */
export class HandlerPool {
  /** The deliveries that occupy a slot. */
  readonly running = new Set<OpenDelivery>();
  /** How many handlers have lost their slots but still run, and so hold their sources. */
  abandoned = 0;
  private readonly queued = new Set<OpenDelivery>();
  /** Deliveries that wait for an earlier handler of their source. */
  private readonly blocked = new Set<OpenDelivery>();
  private readonly prefetch: Prefetch;

  constructor(
    readonly concurrency: number,
    private readonly owner: PoolOwner,
  ) {
    this.prefetch = new Prefetch(concurrency);
  }

  /** How many more deliveries the pool wants. */
  get demand(): number {
    return this.concurrency + this.prefetch.size - this.running.size - this.queued.size;
  }

  add(delivery: OpenDelivery): void {
    delivery.timedFrom = clock.now();
    (heldSources.has(delivery.sourceKey) ? this.blocked : this.queued).add(delivery);
  }

  /** Starts up to `slots` handlers, for at most one time slice. */
  start(slots: number): void {
    for (const delivery of this.blocked) {
      if (heldSources.has(delivery.sourceKey)) continue;
      this.blocked.delete(delivery);
      this.add(delivery);
    }
    const limit = this.running.size + slots;
    const sliceEnd = clock.now() + TIME_SLICE_MS;
    for (const delivery of this.queued) {
      if (this.running.size === limit) return;
      this.queued.delete(delivery);
      if (heldSources.has(delivery.sourceKey)) this.add(delivery);
      else void this.run(delivery);
      if (clock.now() > sliceEnd) {
        this.owner.wake();
        return;
      }
    }
  }

  /** Hands back the selected deliveries among those that have not started. */
  handBack(selected: (delivery: OpenDelivery) => boolean): void {
    for (const waiting of [this.queued, this.blocked]) {
      for (const delivery of waiting) {
        if (!selected(delivery)) continue;
        waiting.delete(delivery);
        delivery.finish();
      }
    }
  }

  checkTimeouts(timeoutMs: number): void {
    for (const delivery of this.queued) {
      if (clock.now() - delivery.timedFrom <= MAX_DELAY_MS) break;
      // The handlers have become slow, and another consumer may be idle.
      this.queued.delete(delivery);
      delivery.finish();
      this.prefetch.reset();
    }
    const cutoff = clock.now() - timeoutMs;
    for (const delivery of this.blocked) {
      if (delivery.timedFrom > cutoff || !heldSources.has(delivery.sourceKey)) continue;
      this.blocked.delete(delivery);
      delivery.refuse('an earlier handler of this source is still running');
    }
    for (const delivery of this.running) {
      delivery.timeoutMs = Math.max(delivery.timeoutMs, timeoutMs);
      if (delivery.timedFrom > clock.now() - delivery.timeoutMs) continue;
      const reason = `the handler did not finish within ${delivery.timeoutMs} ms`;
      delivery.refuse(reason);
      this.abandon(delivery, reason);
      this.owner.timedOut(delivery);
    }
  }

  cancelRunning(reason: string): void {
    for (const delivery of this.running) delivery.cancel(reason);
  }

  /** Cancels a running handler, and stops waiting for it. */
  abandon(delivery: OpenDelivery, reason: string): void {
    delivery.cancel(reason);
    delivery.finish();
    this.running.delete(delivery);
    this.abandoned++;
  }

  private async run(delivery: OpenDelivery): Promise<void> {
    const began = clock.now();
    heldSources.add(delivery.sourceKey);
    this.running.add(delivery);
    await this.owner.handle(delivery);
    heldSources.delete(delivery.sourceKey);
    if (this.running.delete(delivery)) this.prefetch.handled(clock.now() - began);
    else this.abandoned--;
    this.owner.wake();
  }
}
