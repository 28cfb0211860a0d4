import { randomFillSync } from 'node:crypto';
import { OutcomeUnknownError, VarveError } from '../errors.js';
import type { Append } from '../generated/varve/v1/append.js';
import { formatUuid } from '../wire.js';
import { sizeOf } from './messages.js';
import type { Appended, Condition } from './types.js';

/** The most of an append's time that is left for the node's own answer to arrive in. */
const MAX_MARGIN_MS = 250;

let randomness = Buffer.alloc(0);

/**
 * A UUID of version 8 that begins with the known position, which nodes deduplicate cheaply. Draws the bytes of 256 ids
 * at a time: one draw costs more than the rest of an append.
 */
function newId(knownPosition: bigint): Buffer {
  if (randomness.length === 0) randomness = randomFillSync(Buffer.alloc(4096));
  const id = randomness.subarray(0, 16);
  randomness = randomness.subarray(16);
  id.writeUIntBE(Number(BigInt.asUintN(48, knownPosition)), 0, 6);
  id.writeUInt32BE(((id.readUInt32BE(6) & 0x0fff_3fff) | 0x8000_8000) >>> 0, 6);
  return id;
}

/** One append, from its call to its answer. Once an attempt may have landed, it never fails as "not appended". */
export class PendingAppend {
  readonly size: number;
  /** Whether its caller still waits. */
  open = true;
  /** How many attempts were sent and have not been refused for certain. */
  private inDoubt = 0;
  private readonly namedByCaller: boolean;
  /** Why the last attempt failed. */
  lastFailure: VarveError | undefined;
  /** When the answer to the last attempt is due. */
  answerDue = 0;

  /**
   * @param logIdentity that of the log for which the conditions were made
   * @param deadline by `clock.now()`
   * @param settle is called once
   */
  constructor(
    readonly append: Append,
    readonly conditions: readonly Condition[],
    readonly logIdentity: Buffer,
    readonly deadline: number,
    private readonly settle: (outcome: Appended | VarveError) => void,
  ) {
    this.size = sizeOf(append);
    this.namedByCaller = append.appendId !== undefined;
  }

  /**
   * Begins an attempt, and returns how many milliseconds the node may take.
   *
   * @param minDeadline the attempt may take until then, even if its caller stops waiting earlier
   */
  attempt(knownPosition: bigint, now: number, minDeadline: number): number {
    this.append.appendId ??= { id: newId(knownPosition), knownPosition };
    this.inDoubt++;
    this.answerDue = Math.max(this.deadline, minDeadline);
    // The node gives up a little before the caller does, so that its answer, which may be a certain one, comes first.
    const left = this.answerDue - now;
    return Math.max(1, Math.floor(left - Math.min(MAX_MARGIN_MS, left / 10)));
  }

  /** A node has answered the last attempt with an error. */
  refused(error: VarveError): void {
    this.lastFailure = error;
    if (error.code !== 'OUTCOME_UNKNOWN' && error.code !== 'INTERNAL') this.inDoubt--;
  }

  /** Drops the id, so that the next attempt takes a new one, unless something may have landed under it. */
  rename(): boolean {
    if (this.namedByCaller || this.inDoubt > 0) return false;
    this.append.appendId = undefined;
    return true;
  }

  finish(outcome: Appended | VarveError): void {
    if (!this.open) return;
    this.open = false;
    this.settle(outcome);
  }

  giveUp(cause: VarveError): void {
    const named = this.append.appendId;
    if (!named || this.inDoubt === 0 || cause.code === 'FATE_UNKNOWN') {
      this.finish(cause);
    } else {
      this.finish(
        new OutcomeUnknownError({ id: formatUuid(named.id), knownPosition: named.knownPosition ?? 0n }, cause),
      );
    }
  }

  /** @param trouble why the client has no stream, if it has none */
  expire(trouble: VarveError | undefined): void {
    const cause = this.lastFailure ?? trouble;
    if (!cause) this.giveUp(new VarveError('DEADLINE_EXCEEDED', 'no answer within the timeout'));
    else if (cause.code === 'OVERLOADED') this.giveUp(cause);
    else this.giveUp(new VarveError('UNAVAILABLE', `no success within the timeout: ${cause.message}`, { cause }));
  }
}
