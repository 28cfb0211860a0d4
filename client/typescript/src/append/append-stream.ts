import type { ClientDuplexStream, Metadata, StatusObject } from '@grpc/grpc-js';
import { clock } from '../clock.js';
import type { VarveError } from '../errors.js';
import {
  type AppendStreamRequest,
  type AppendStreamResponse,
  LogServiceService,
} from '../generated/varve/v1/log_service.js';
import type { Cluster } from '../transport/cluster.js';
import { fromStatus, unavailable } from '../transport/failure.js';
import { type LogState, mismatch } from '../transport/log-state.js';
import { header } from '../transport/nodes.js';
import type { PendingAppend } from './pending-append.js';

/** Bytes that are sent and unanswered; a single larger append goes alone. */
export const MAX_SENT_BYTES = 16 << 20;
const MAX_FRAME_APPENDS = 256;
/** A single larger append is a frame by itself. */
const MAX_FRAME_BYTES = 256 << 10;
const NO_IDENTITY = Buffer.alloc(0);

/** One stream of appends to one node. It packs appends into frames, and pairs them with their answers. */
export class AppendStream {
  /** The appends that are unanswered, oldest first. */
  readonly sent: PendingAppend[] = [];
  /** Why the stream is over, once it is. */
  failure: VarveError | undefined;
  answeredAny = false;
  /** When the node answered last, or was given its first append after a rest. */
  lastActive = clock.now();
  private sentBytes = 0;
  private takesFrames = false;
  private readonly call: ClientDuplexStream<AppendStreamRequest, AppendStreamResponse>;

  constructor(
    private readonly cluster: Cluster,
    private readonly log: LogState,
    readonly address: string,
    private readonly answered: (append: PendingAppend, answer: AppendStreamResponse) => void,
    private readonly changed: () => void,
  ) {
    this.call = cluster.stream(address, LogServiceService.appendStream, cluster.signals());
    this.call.on('metadata', (headers: Metadata) => {
      this.takesFrames = header(headers, 'varve-features')
        .split(/\s*,\s*/)
        .includes('frames');
    });
    this.call.on('data', (frame: AppendStreamResponse) => {
      this.receive(frame);
    });
    this.call.on('status', (status: StatusObject) => {
      this.end(fromStatus(cluster.nodes.nameOf(address), status));
    });
  }

  /** Takes appends from the front of the queue and sends them, as far as the window has room. */
  send(queue: Set<PendingAppend>, knownHead: bigint, minDeadline: number): void {
    const now = clock.now();
    let frame: AppendStreamRequest | undefined;
    let frameBytes = 0;
    for (const pending of queue) {
      if (this.sent.length === 0) this.lastActive = now;
      else if (this.sent.length >= this.cluster.appendWindow || this.sentBytes + pending.size > MAX_SENT_BYTES) break;
      queue.delete(pending);
      // The application has accepted a restored log meanwhile, in which the same versions are other events.
      if (pending.conditions.length > 0 && this.log.isAnother(pending.logIdentity)) {
        pending.giveUp(mismatch(pending.logIdentity, this.log.identity));
        continue;
      }
      this.sent.push(pending);
      this.sentBytes += pending.size;
      const entry = { timeoutMillis: pending.attempt(knownHead, now, minDeadline), append: pending.append };
      frameBytes += pending.size;
      if (frame && this.takesFrames && frame.further.length + 1 < MAX_FRAME_APPENDS && frameBytes <= MAX_FRAME_BYTES) {
        frame.further.push({ log: '', logIdentity: NO_IDENTITY, ...entry });
      } else {
        if (frame) this.call.write(frame);
        frame = { ...this.log.named, ...entry, further: [] };
        frameBytes = pending.size;
      }
    }
    if (frame) this.call.write(frame);
  }

  /** Ends the stream; nothing that it still says is heard. */
  end(failure: VarveError): void {
    this.failure ??= failure;
    this.call.cancel();
    this.changed();
  }

  private receive(frame: AppendStreamResponse): void {
    this.lastActive = clock.now();
    for (const answer of [frame, ...frame.further]) {
      if (this.failure) return;
      const pending = this.sent.shift();
      if (pending) {
        this.answeredAny = true;
        this.sentBytes -= pending.size;
        this.answered(pending, answer);
      } else {
        this.end(unavailable(`${this.address} answered what was not asked`));
      }
    }
    this.changed();
  }
}
