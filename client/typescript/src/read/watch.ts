import { VarveError } from '../errors.js';
import { type LogInfo, LogServiceService } from '../generated/varve/v1/log_service.js';
import type { Cluster } from '../transport/cluster.js';
import { isRetriable, unavailable } from '../transport/failure.js';
import { Backoff, type Signals } from '../waiting.js';
import { answersOf } from './resume.js';

/** Nodes send a heartbeat every 5 s. */
const SILENCE = { millis: 15_000, isStuck: () => Promise.resolve(true) };

/** Watches one cluster's logs, whichever nodes serve it. A new stream lists all logs again; only changes are yielded. */
export async function* watchLogs(
  cluster: Cluster,
  prefix: string,
  signals: Signals,
): AsyncGenerator<{ changed: LogInfo[]; dropped: string[] }, void> {
  const known = new Map<string, LogInfo>();
  let unlisted = new Set<string>();
  let reported = false;
  const backoff = new Backoff();
  for (;;) {
    const address = cluster.nodes.any();
    try {
      for await (const answer of answersOf(
        cluster,
        address,
        LogServiceService.watchLogs,
        { prefix },
        SILENCE,
        signals,
      )) {
        backoff.reset();
        if (answer.begins) unlisted = new Set(known.keys());
        const changed = answer.logs.filter((log) => differs(known.get(log.name), log));
        for (const log of answer.logs) {
          known.set(log.name, log);
          unlisted.delete(log.name);
        }
        const dropped = [...answer.dropped, ...(answer.listed ? unlisted : [])].filter((name) => known.delete(name));
        if (changed.length + dropped.length === 0 && (reported || !answer.listed)) continue;
        reported = true;
        yield { changed, dropped };
      }
      throw unavailable(`${address} ended the stream`);
    } catch (error) {
      if (!(error instanceof VarveError && isRetriable(error))) throw error;
      cluster.blame(address, error);
      await cluster.pauseEndless(`a watch of the logs ${prefix}*`, backoff, error, signals);
    }
  }
}

function differs(before: LogInfo | undefined, now: LogInfo): boolean {
  return (
    before?.head !== now.head ||
    before.movedTo !== now.movedTo ||
    Buffer.compare(before.logIdentity, now.logIdentity) !== 0
  );
}
