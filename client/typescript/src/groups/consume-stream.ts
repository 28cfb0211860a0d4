import { type ClientDuplexStream, status as Status, type StatusObject } from '@grpc/grpc-js';
import { clock, nextTurn } from '../clock.js';
import type { VarveError } from '../errors.js';
import {
  type Answer,
  type ConsumeRequest,
  type ConsumeResponse,
  GroupServiceService,
  type Join,
} from '../generated/varve/v1/group_service.js';
import type { Cluster } from '../transport/cluster.js';
import { fromStatus, unavailable } from '../transport/failure.js';

const MAX_ANSWERS = 4096;
/** A node says something every 2 seconds. */
const SILENT_SECONDS = 10;

/** One call of Consume. It gathers answers and credit into messages, and notices a silent node. */
export class ConsumeStream {
  /** Credit that the node has and no delivery has used yet. */
  credit = 0;
  /** Whether the call is over. */
  ended = false;
  /** Why it is over; undefined if the node has ended it in good order after `leave`. */
  failure: VarveError | undefined;
  private answers: Answer[] = [];
  private admitted = false;
  private left = false;
  /** Counted by a timer's ticks, so that a handler which blocks the process does not look like a silent node. */
  private silentSeconds = 0;
  private readonly call: ClientDuplexStream<ConsumeRequest, ConsumeResponse>;

  /**
   * @param join goes with the first message
   * @param heard takes each message
   */
  constructor(
    readonly cluster: Cluster,
    readonly address: string,
    private join: Join | undefined,
    heard: (response: ConsumeResponse) => void,
    private readonly changed: () => void,
  ) {
    this.call = cluster.stream(address, GroupServiceService.consume, cluster.signals());
    const timer = clock.setInterval(() => {
      this.silentSeconds++;
      if (this.silent) this.end(unavailable(`${address} has been silent for ${SILENT_SECONDS} s`));
    }, 1000);
    this.call.on('data', (response: ConsumeResponse) => {
      if (this.ended) return;
      this.silentSeconds = 0;
      this.credit -= response.deliveries.length;
      this.admitted ||= response.group !== undefined;
      heard(response);
      changed();
    });
    this.call.on('status', (status: StatusObject) => {
      clock.clearInterval(timer);
      this.end(this.left && status.code === Status.OK ? undefined : fromStatus(cluster.nodes.nameOf(address), status));
    });
  }

  get silent(): boolean {
    return this.silentSeconds >= SILENT_SECONDS;
  }

  isJoined(): boolean {
    return this.admitted && !this.ended;
  }

  /** Keeps an answer for the next `flush`, or drops it if the stream is not joined. */
  answer(answer: Answer): void {
    if (!this.isJoined() || this.left) return;
    this.answers.push(answer);
    this.changed();
  }

  /** Sends the answers, and raises the node's credit to `wanted`. Waits until the answers are written. */
  async flush(wanted: number): Promise<void> {
    const hadAnswers = this.answers.length > 0;
    let credit = Math.max(0, wanted - this.credit);
    this.credit += credit;
    while (!this.left && !this.ended && (this.join || credit > 0 || this.answers.length > 0)) {
      this.call.write({ join: this.join, credit, answers: this.answers.splice(0, MAX_ANSWERS) });
      this.join = undefined;
      credit = 0;
    }
    // The callback of write() comes too early. HTTP/2 writes to the socket within two turns of the event loop.
    if (hadAnswers) await nextTurn().then(nextTurn);
  }

  /** Closes the sending side: the node confirms what it has, takes all other deliveries back, and ends the call. */
  leave(): void {
    if (!this.left) this.call.end();
    this.left = true;
  }

  end(failure: VarveError | undefined): void {
    if (this.ended) return;
    this.ended = true;
    this.failure = failure;
    this.call.cancel();
    this.changed();
  }
}
