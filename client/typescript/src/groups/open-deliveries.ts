import { clock } from '../clock.js';
import { type Answer, type Claim, type Delivery, Verdict } from '../generated/varve/v1/group_service.js';
import { OpenDelivery } from './open-delivery.js';

/** The deliveries that a consumer keeps open at the leader, across its streams. */
export class OpenDeliveries {
  private readonly byNumber = new Map<bigint, OpenDelivery>();

  /** @param send may drop answers while the consumer is disconnected */
  constructor(private readonly send: (answer: Answer) => void) {}

  get size(): number {
    return this.byNumber.size;
  }

  add(message: Delivery): OpenDelivery {
    const delivery: OpenDelivery = new OpenDelivery(message, (answer) => {
      if (this.byNumber.get(message.number) === delivery) this.send(answer);
    });
    this.byNumber.set(message.number, delivery);
    return delivery;
  }

  claims(): Claim[] {
    return Array.from(this.byNumber.values(), ({ claim }) => claim);
  }

  /** Resumes the claims that the leader has kept, and closes the others. */
  rejoined(kept: ReadonlySet<bigint>): void {
    for (const [number, delivery] of this.byNumber) {
      if (kept.has(number)) delivery.resume();
      else this.close(number);
    }
  }

  /** Counts a confirmation, and returns whether it is that of an acknowledgement. */
  confirm(number: bigint): boolean {
    const delivery = this.byNumber.get(number);
    if (!delivery || delivery.unconfirmedRenewals-- > 0) return false;
    this.byNumber.delete(number);
    return delivery.finalAnswer?.verdict === Verdict.VERDICT_ACKNOWLEDGE;
  }

  close(number: bigint): void {
    const delivery = this.byNumber.get(number);
    this.byNumber.delete(number);
    if (!delivery?.finalAnswer) delivery?.cancel('the node has taken it back');
  }

  /** Renews the unanswered deliveries that have used a third of the node's ack timeout. */
  renew(timeoutMs: number): void {
    const now = clock.now();
    for (const delivery of this.byNumber.values()) {
      const age = now - delivery.renewedAt;
      if (delivery.finalAnswer || age < timeoutMs / 3) continue;
      // Another consumer may have the source by now.
      if (age >= timeoutMs) delivery.cancel('the process was blocked for longer than the ack timeout');
      delivery.renew();
    }
  }
}
