// Writes `causationId` and `correlationId`. They depend only on the cause, so a retry is the same append.
import type { RecordedEvent } from '../events.js';
import type * as pb from '../generated/varve/v1/append.js';
import type { NewEvent } from '../generated/varve/v1/event.js';
import { addMember, isLarge, readMember } from '../metadata.js';

/** The longest value that an index lists. */
const MAX_ID_BYTES = 512;

/** What deduplicates a reaction or verdict, with its cause. */
export interface Reaction {
  message: pb.Reaction;
  cause: RecordedEvent;
  causeLog: string;
}

/** Adds the ids to each event that can take them, also those of timers. */
export function withCausation(events: NewEvent[], { cause, causeLog }: Reaction): NewEvent[] {
  const causationId = cause.id || `${causeLog}@${cause.position}`;
  // A device may have written it.
  const own = readMember(cause.metadata, 'correlationId');
  const usable = own && own.isWellFormed() && !own.includes('\0') && Buffer.byteLength(own) <= MAX_ID_BYTES;
  const caused = events.map((event) => {
    if (event.share || event.timer?.cancel) return event;
    const metadata = addMember(event.metadata, 'causationId', causationId);
    return { ...event, metadata: addMember(metadata, 'correlationId', usable ? own : causationId) };
  });
  return isLarge(caused) ? events : caused;
}
