import { type Answer, type Delivery, Verdict } from '../generated/varve/v1/group_service.js';

/** A delivery that this consumer has received and not answered yet. */
export class OpenDelivery {
  /** By `performance.now()`. The node's own deadline is a little earlier. */
  private deadline: number;
  private lostFor: string | undefined;
  private controller: AbortController | undefined;

  /** @param send passes an answer to the stream that brought the delivery */
  constructor(
    readonly message: Delivery,
    private readonly timeToAnswerMs: number,
    private readonly send: (answer: Answer) => void,
  ) {
    this.deadline = performance.now() + timeToAnswerMs;
  }

  /** Made when it is first asked for, since most handlers never do and it costs more than the rest of a delivery. */
  get signal(): AbortSignal {
    this.controller ??= new AbortController();
    if (this.lostFor !== undefined) this.lose(this.lostFor);
    return this.controller.signal;
  }

  /** The part of its time that is left, from 0 to 1. It is 0 if an answer would be late. */
  get timeLeft(): number {
    return this.lostFor === undefined ? Math.max(0, this.deadline - performance.now()) / this.timeToAnswerMs : 0;
  }

  lose(why: string): void {
    this.lostFor ??= why;
    this.controller?.abort(new Error(`the delivery ${this.message.number} is lost: ${this.lostFor}`));
  }

  moreTime(): void {
    if (this.timeLeft === 0) return;
    this.deadline = performance.now() + this.timeToAnswerMs;
    this.answer(Verdict.VERDICT_MORE_TIME);
  }

  answer(verdict: Verdict, handled = 0, error = ''): void {
    this.send({ delivery: this.message.number, verdict, handled, error });
  }
}
