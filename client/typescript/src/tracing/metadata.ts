// Reads and writes `traceparent` in event metadata. The written bytes depend only on the events and the traceparent,
// and must stay the same across releases and clients: the log compares a retry with its first attempt.
import { isUtf8 } from 'node:buffer';
import { invalid } from '../checks.js';
import type { NewEvent } from '../generated/varve/v1/event.js';
import { asBuffer } from '../wire.js';

/** The log's default limit. */
const MAX_METADATA_BYTES = 16 << 10;
/** Leaves space within the log's 4 MiB for framing, conditions and 4,096 traceparents. */
const MAX_CONTENT_BYTES = 3 << 20;

/** Adds a traceparent to each event that can take one. */
export function injectTraceparent(events: NewEvent[], traceparent: string): void {
  if (!/^00-[\da-f]{32}-[\da-f]{16}-[\da-f]{2}$/.test(traceparent))
    throw invalid('appendId.traceparent', `must be 00-TRACE-SPAN-FLAGS in lowercase hex, but is "${traceparent}"`);
  if (events.reduce((sum, event) => sum + contentBytes(event), 0) > MAX_CONTENT_BYTES) return;
  for (const event of events) {
    if (event.share) continue;
    const object = event.metadata.length === 0 ? Buffer.from('{}') : asBuffer(event.metadata);
    const members = parseObject(object);
    if (!members || 'traceparent' in members) continue;
    // Splice the text, because rewriting it could change numbers, escapes and spacing.
    const member = Buffer.from(`${Object.keys(members).length === 0 ? '' : ','}"traceparent":"${traceparent}"`);
    const end = object.lastIndexOf('}');
    if (object.length + member.length <= MAX_METADATA_BYTES)
      event.metadata = Buffer.concat([object.subarray(0, end), member, object.subarray(end)]);
  }
}

/** The unvalidated traceparent; empty if there is none. */
export function readTraceparent(metadata: Buffer): string {
  const traceparent = parseObject(metadata)?.traceparent;
  return typeof traceparent === 'string' ? traceparent : '';
}

function parseObject(bytes: Buffer): Record<string, unknown> | undefined {
  const text = bytes.toString();
  try {
    return isUtf8(bytes) && /^\s*\{/.test(text) ? (JSON.parse(text) as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}

function contentBytes(event: NewEvent): number {
  const { source, type, sourceType, streamType, streamId, key, contentType, id, tags } = event;
  const names = [source, type, sourceType, streamType, streamId, key, contentType, id, ...tags].join('');
  return Buffer.byteLength(names) + event.data.length + event.metadata.length;
}
