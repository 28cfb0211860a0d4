import { hasCode, type VarveError } from '../errors.js';
import type { RecordedEvent } from '../events.js';
import type { ReadOptions } from '../read/read.js';
import { MAX_BATCH, type ProjectedLog } from './batch.js';
import type { ParkedReadModelSource } from './types.js';

/** Per transaction. Each needs a read of its own. */
const MAX_SOURCES = 50;

/** The next events of a parked source. */
export interface Page {
  readonly parked: ParkedReadModelSource;
  readonly events: readonly RecordedEvent[];
  /** The source has no other unapplied event up to this position. */
  readonly seenUpTo: bigint;
  /** Set if its next events have expired. */
  readonly gone?: VarveError;
}

/**
 * Reads the earliest events of parked sources, and merges them in log order as far as none can be missing in between.
 *
 * @param sources in the order of their positions
 * @internal
 */
export async function readParked(
  log: ProjectedLog,
  sources: readonly ParkedReadModelSource[],
  options: Pick<ReadOptions, 'tellMissing' | 'signal'>,
): Promise<{ pages: Page[]; merged: Map<RecordedEvent, Page> }> {
  const chosen = sources.slice(0, MAX_SOURCES);
  const limit = Math.ceil(MAX_BATCH / chosen.length);
  const pages = await Promise.all(chosen.map((parked) => readPage(log, parked, { ...options, limit })));
  const bounds = pages.filter(({ gone }) => !gone).map(({ seenUpTo }) => seenUpTo);
  const unread = sources[MAX_SOURCES];
  if (unread) bounds.push(unread.position - 1n);
  const horizon = bounds.reduce((lowest, bound) => (bound < lowest ? bound : lowest), bounds[0] ?? 0n);
  const merged = pages
    .flatMap((page) => page.events.map((event) => [event, page] as const))
    .filter(([{ position }]) => position <= horizon)
    .sort(([one], [other]) => Number(one.position - other.position));
  return { pages, merged: new Map(merged) };
}

/** Returns a source's row once the first events of its page are applied. */
export function rowAfter({ parked, events, seenUpTo }: Page, applied: number): ParkedReadModelSource {
  const last = events[applied - 1];
  const next = events[applied]?.position ?? seenUpTo + 1n;
  const position = next > parked.position ? next : parked.position;
  return { ...parked, version: last ? last.version + 1n : parked.version, position };
}

async function readPage(
  log: ProjectedLog,
  parked: ParkedReadModelSource,
  options: ReadOptions & { limit: number },
): Promise<Page> {
  const read = log.read({ ...options, source: parked.source, fromVersion: parked.version });
  const events: RecordedEvent[] = [];
  try {
    for await (const event of read.events()) events.push(event);
  } catch (gone) {
    if (!hasCode(gone, 'EVENTS_GONE')) throw gone;
    return { parked, events: [], seenUpTo: 0n, gone: gone as VarveError };
  }
  return { parked, events, seenUpTo: events[options.limit - 1]?.position ?? read.head ?? 0n };
}
