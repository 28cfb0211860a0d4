// Reads and writes `traceparent` in event metadata. The written bytes depend only on the events and the traceparent,
// and must stay the same across releases and clients: the log compares a retry with its first attempt.
import { invalid } from '../checks.js';
import type { NewEvent } from '../generated/varve/v1/event.js';
import { addMember, isLarge, readMember } from '../metadata.js';

/** Adds a traceparent to each event that can take one. */
export function injectTraceparent(events: NewEvent[], traceparent: string): void {
  if (!/^00-[\da-f]{32}-[\da-f]{16}-[\da-f]{2}$/.test(traceparent))
    throw invalid('appendId.traceparent', `must be 00-TRACE-SPAN-FLAGS in lowercase hex, but is "${traceparent}"`);
  if (isLarge(events)) return;
  for (const event of events)
    if (!event.share && !event.timer?.cancel) event.metadata = addMember(event.metadata, 'traceparent', traceparent);
}

/** The unvalidated traceparent; empty if there is none. */
export function readTraceparent(metadata: Buffer): string {
  return readMember(metadata, 'traceparent');
}
