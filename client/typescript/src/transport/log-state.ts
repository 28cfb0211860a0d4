import { VarveError } from '../errors.js';
import { formatUuid, NO_BYTES } from '../wire.js';

/** What the client has learned of one log from all answers so far. */
export class LogState {
  /** The newest head that an answer has told. */
  knownHead: bigint | undefined;

  /** @param identity the one that answers must have; empty takes the first */
  constructor(
    readonly name: string,
    public identity: Buffer = NO_BYTES,
  ) {}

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
    if (this.identity.length === 0) this.identity = Buffer.from(identity);
    if (this.knownHead === undefined || head > this.knownHead) this.knownHead = head;
  }

  forget(): void {
    this.identity = NO_BYTES;
    this.knownHead = undefined;
  }
}

export function mismatch(expected: Uint8Array, found: Uint8Array): VarveError {
  const message = `expected log identity ${formatUuid(expected)}, found ${formatUuid(found)}`;
  return new VarveError('LOG_IDENTITY_MISMATCH', message);
}
