import { clock } from '../clock.js';
import { type Answer, type Claim, type Delivery, Verdict } from '../generated/varve/v1/group_service.js';
import { asBuffer } from '../wire.js';

/** A delivery from its arrival until its final answer is confirmed. Times are by `clock.now()`. */
export class OpenDelivery {
  /** Identifies its source among all groups and logs. */
  readonly sourceKey: string;
  /** When the node's ack timeout last restarted. */
  renewedAt = clock.now();
  /** When the client's timeout last restarted: for the current event's handler, or for the wait for its source. */
  timedFrom = this.renewedAt;
  /** The group's ack timeout when handling began; an update does not shorten it. */
  timeoutMs = 0;
  /** How many of its events were handled successfully. */
  handled = 0;
  /** The node confirms these before the final answer. */
  unconfirmedRenewals = 0;
  finalAnswer: Answer | undefined;
  private cancelReason: string | undefined;
  private controller: AbortController | undefined;

  constructor(
    readonly message: Delivery,
    private readonly send: (answer: Answer) => void,
  ) {
    this.sourceKey = `${asBuffer(message.groupId).toString('hex')}/${message.log}/${message.events[0]?.source ?? ''}`;
  }

  /** Created lazily: most handlers never use it, and it costs more than the rest of a delivery. */
  get signal(): AbortSignal {
    this.controller ??= new AbortController();
    if (this.cancelReason !== undefined) this.cancel(this.cancelReason);
    return this.controller.signal;
  }

  get claim(): Claim {
    const { number, log, events } = this.message;
    return { delivery: number, log, versions: events.map((event) => (event.source ? event.version : event.position)) };
  }

  isCancelled(): boolean {
    return this.cancelReason !== undefined;
  }

  cancel(reason: string): void {
    this.cancelReason ??= reason;
    this.controller?.abort(new Error(`the delivery ${this.message.number} is lost: ${this.cancelReason}`));
  }

  moreTime(): void {
    if (this.isCancelled()) return;
    this.timedFrom = clock.now();
    this.renew();
  }

  renew(): void {
    this.renewedAt = clock.now();
    this.unconfirmedRenewals++;
    this.send({ delivery: this.message.number, verdict: Verdict.VERDICT_MORE_TIME, handled: 0, error: '' });
  }

  /** Acknowledges the handled events, and hands back the others. */
  finish(): void {
    if (this.handled === this.message.events.length) this.answer(Verdict.VERDICT_ACKNOWLEDGE, 0);
    else this.answer(Verdict.VERDICT_HAND_BACK, this.handled);
  }

  /** Refuses the current event, unless its handler was cancelled: that is not the event's fault. */
  refuse(error: string): void {
    if (this.isCancelled()) this.finish();
    else this.answer(Verdict.VERDICT_REFUSE, this.handled, error);
  }

  /** Leaves the current event to a consumer that knows it. */
  defer(reason: string): void {
    this.answer(Verdict.VERDICT_DEFER, this.handled, reason);
  }

  /** Continues on a new stream, whose node has kept the delivery. */
  resume(): void {
    this.renewedAt = clock.now();
    this.unconfirmedRenewals = 0;
    if (this.finalAnswer) this.send(this.finalAnswer);
  }

  private answer(verdict: Verdict, handled: number, error = ''): void {
    if (this.finalAnswer) return;
    this.finalAnswer = { delivery: this.message.number, verdict, handled, error };
    this.send(this.finalAnswer);
  }
}
