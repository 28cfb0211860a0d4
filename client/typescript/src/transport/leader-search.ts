import { clock } from '../clock.js';
import type { VarveError } from '../errors.js';
import { GetHeadRequest, type GetHeadResponse, LogServiceService } from '../generated/varve/v1/log_service.js';
import { type Cluster, FIRST_ATTEMPT_MS, type Reply } from './cluster.js';
import { isRetriable, unavailable } from './failure.js';

/** Once a node has answered, how long the others may take before the search goes on without them. */
const HURRY_MS = 250;

export interface Found {
  address: string;
  /** Whether the node says of itself that it leads. Otherwise it forwards. */
  leads: boolean;
  head: GetHeadResponse;
}

/**
 * Asks every known node at once, and every node that they name, until one says of itself that it leads. If none does,
 * finds a node that answers. Rejects if there is none.
 *
 * @param avoid a node that is not asked
 */
export function findLeader(cluster: Cluster, log: string, avoid?: string): Promise<Found> {
  // The request names no identity: a restored log still knows the appends of the one before.
  const request = GetHeadRequest.create({ log, consistency: { local: true } });
  const asked = new Set([avoid]);
  const over = new AbortController();
  const signals = cluster.signals({ signal: over.signal });
  let outstanding = 0;
  let best: Found | undefined;
  let failure: VarveError | undefined;
  let hurry: NodeJS.Timeout | undefined;

  return new Promise<Found>((resolve, reject) => {
    function finish(): void {
      if (best) resolve(best);
      else reject(failure ?? unavailable('no other node is known'));
    }

    function heard(address: string, reply: Reply<GetHeadResponse>): void {
      if (reply.error) {
        // A refusal says more than a node that is down.
        if (!failure || isRetriable(failure)) failure = reply.error;
      } else {
        // A node that knows no leader may be cut off from the others.
        if (!best || reply.leader) best = { address, leads: reply.leader === address, head: reply.answer };
        if (best.leads) resolve(best);
        hurry ??= clock.setTimeout(finish, HURRY_MS);
      }
      if (reply.leader) ask(reply.leader);
      cluster.nodes.all().forEach(ask);
      if (--outstanding === 0) finish();
    }

    function ask(address: string): void {
      if (asked.has(address)) return;
      asked.add(address);
      outstanding++;
      cluster.ask(address, LogServiceService.getHead, request, FIRST_ATTEMPT_MS, signals).then((reply) => {
        if (!over.signal.aborted) heard(address, reply);
      }, reject);
    }

    cluster.nodes.all().forEach(ask);
    if (outstanding === 0) finish();
  }).finally(() => {
    clock.clearTimeout(hurry);
    over.abort();
  });
}
