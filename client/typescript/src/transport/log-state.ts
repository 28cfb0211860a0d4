import { VarveError } from '../errors.js';
import { formatUuid, NO_BYTES } from '../wire.js';

/** What the client has learned of one log from all answers so far. */
export class LogState {
  private known: { identity: Buffer; head?: bigint };
  /** The handle's own state, of which this may be a pinned view. */
  readonly origin: LogState = this;

  /** @param identity the one that answers must have; empty takes the first */
  constructor(
    readonly name: string,
    identity: Buffer = NO_BYTES,
  ) {
    this.known = { identity };
  }

  get identity(): Buffer {
    return this.known.identity;
  }

  /** The newest head that an answer has told. */
  get knownHead(): bigint | undefined {
    return this.known.head;
  }

  /** The fields by which a request names the log. */
  get named(): { log: string; logIdentity: Buffer } {
    return { log: this.name, logIdentity: this.identity };
  }

  isAnother(identity: Uint8Array): boolean {
    return this.identity.length > 0 && identity.length > 0 && !this.identity.equals(identity);
  }

  /** Throws `LOG_IDENTITY_MISMATCH` if the answer is from another log. */
  learn(identity: Uint8Array, head: bigint): void {
    if (this.isAnother(identity)) throw mismatch(this.identity, identity);
    if (this.identity.length === 0) this.known.identity = Buffer.from(identity);
    if (this.knownHead === undefined || head > this.knownHead) this.known.head = head;
  }

  forget(): void {
    this.known = { identity: NO_BYTES };
  }

  /** A view that `forget` does not affect, so that a series of calls cannot mix a log with its restored copy. */
  pinned(): LogState {
    return Object.assign(new LogState(this.name), { known: this.known, origin: this.origin });
  }

  /** Whether the handle has forgotten its log since this view was pinned. */
  get isForgotten(): boolean {
    return this.known !== this.origin.known;
  }
}

export function mismatch(expected: Uint8Array, found: Uint8Array): VarveError {
  const message = `expected log identity ${formatUuid(expected)}, found ${formatUuid(found)}`;
  return new VarveError('LOG_IDENTITY_MISMATCH', message);
}
