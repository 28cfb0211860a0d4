import { clock } from '../clock.js';
import { type ErrorCode, VarveError } from '../errors.js';
import type { Cluster } from '../transport/cluster.js';
import { isRetriable, unavailable } from '../transport/failure.js';
import { Backoff, onAbort, type Signals, sleep, throwIfAborted } from '../waiting.js';
import type { Location, Locator } from './locator.js';
import type { Route } from './route.js';

/** What a log's former cluster answers; the last two once the client's rights there have ended. */
const MAYBE_ELSEWHERE: readonly ErrorCode[] = ['LOG_MOVED', 'LOG_NOT_FOUND', 'UNAUTHENTICATED'];

/** Follows one log between clusters. Concurrent calls share a lookup, and later ones reuse its result. */
export class LogRoute implements Route {
  private location: Location | undefined;
  private lookup: Promise<void> | undefined;

  constructor(
    readonly home: Cluster,
    private readonly locator: Locator,
    private readonly log: string,
  ) {}

  async locate(signals: Signals, deadline?: number): Promise<Cluster> {
    const backoff = new Backoff();
    let failure: VarveError | undefined;
    while (!this.location) {
      try {
        await this.awaitLookup(signals, deadline, failure);
      } catch (error) {
        const pause = backoff.next();
        if (!isRetriable(error) || deadline === undefined || clock.now() + pause >= deadline) throw error;
        failure = error as VarveError;
        await sleep(pause, signals);
      }
    }
    return this.location.cluster;
  }

  failed<E>(cluster: Cluster, error: E): E | VarveError {
    if (!(error instanceof VarveError)) return error;
    const elsewhere = MAYBE_ELSEWHERE.includes(error.code);
    if (cluster === this.location?.cluster) {
      if (elsewhere || error.code === 'LOG_IDENTITY_MISMATCH') this.location = undefined;
      // The log may have left before its cluster went down. Retries do not wait for this lookup.
      else if (isRetriable(error) && error.code !== 'OVERLOADED') this.lookUp().catch(() => undefined);
    }
    if (!elsewhere) return error;
    const message = `the log "${this.log}" has not been located since its cluster answered ${error.code}`;
    return new VarveError('UNAVAILABLE', message, { cause: error });
  }

  private lookUp(): Promise<void> {
    return (this.lookup ??= this.locator
      .find(this.log)
      .then((found) => {
        // An outage must not divert calls to another log of the same name.
        if (!this.location || this.location.identity.equals(found.identity)) this.location = found;
      })
      .finally(() => (this.lookup = undefined)));
  }

  /** A caller that gives up leaves the lookup running for the others. */
  private awaitLookup(
    signals: Signals,
    deadline: number | undefined,
    lastFailure: VarveError | undefined,
  ): Promise<void> {
    throwIfAborted(signals);
    let timer: NodeJS.Timeout | undefined;
    let unlisten: () => void;
    return new Promise<void>((resolve, reject) => {
      const expire = () => reject(lastFailure ?? unavailable(`cannot locate the log "${this.log}" within the timeout`));
      if (deadline !== undefined) timer = clock.setTimeout(expire, Math.max(0, deadline - clock.now()));
      unlisten = onAbort(signals, reject);
      this.lookUp().then(resolve, reject);
    }).finally(() => {
      clock.clearTimeout(timer);
      unlisten();
    });
  }
}
