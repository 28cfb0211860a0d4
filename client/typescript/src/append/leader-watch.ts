import { clock } from '../clock.js';
import type { Cluster } from '../transport/cluster.js';
import { unavailable } from '../transport/failure.js';
import { findLeader, type Found } from '../transport/leader-search.js';
import type { AppendStream } from './append-stream.js';

const LOOK_MS = 250;
/** A node that owes answers for so long may be cut off, so the others are asked who leads. */
const SILENCE_MS = 1_500;
/** A node that has stepped down forwards without a word, so the others are asked this often anyway. */
const ASK_MS = 5_000;
/** An answer that comes so long after it is due means that the node is broken. */
const OVERDUE_MS = 2_000;
/** A client of many logs holds streams only for those in use. */
const IDLE_MS = 5_000;

/**
 * Watches a stream of appends. Ends it if its node is broken, and calls `leave` if another node leads or the stream is
 * idle. Returns the function that stops watching.
 */
export function watchStream(
  cluster: Cluster,
  log: string,
  stream: AppendStream,
  leave: (leader?: Found) => void,
): () => void {
  let askedAt = clock.now();
  let askedAbout = cluster.nodes.leader;
  let asking = false;
  let watching = true;
  const isSilent = () => stream.sent.length > 0 && clock.now() - stream.lastActive >= SILENCE_MS;

  async function askOthers(): Promise<void> {
    asking = true;
    // If no other node answers, the stream stays where it is.
    const other = await findLeader(cluster, log, stream.address).catch(() => undefined);
    asking = false;
    askedAt = clock.now();
    askedAbout = cluster.nodes.leader;
    if (!watching || !other?.leads) return;
    leave(other);
    if (isSilent()) stream.end(unavailable(`${stream.address} is silent while ${other.address} leads`));
  }

  const timer = clock.setInterval(() => {
    const now = clock.now();
    const [oldest] = stream.sent;
    if (oldest && now - oldest.answerDue >= OVERDUE_MS) stream.end(unavailable(`${stream.address} owes answers`));
    else if (!oldest && now - stream.lastActive >= IDLE_MS) leave();
    else if (!asking && (isSilent() || now - askedAt >= ASK_MS || cluster.nodes.leader !== askedAbout))
      void askOthers();
  }, LOOK_MS);

  return () => {
    watching = false;
    clock.clearInterval(timer);
  };
}
