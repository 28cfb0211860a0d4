// Reads and adds top-level strings in the JSON metadata of events.
import { isUtf8 } from 'node:buffer';
import type { NewEvent } from './generated/varve/v1/event.js';
import { asBuffer } from './wire.js';

/** The log's default limit. */
const MAX_METADATA_BYTES = 16 << 10;
/** Leaves space within the log's 4 MiB for framing, conditions and 4,096 traceparents. */
const MAX_CONTENT_BYTES = 3 << 20;

/** Whether an append is too close to the log's limit for optional metadata. */
export function isLarge(events: NewEvent[]): boolean {
  return events.reduce((sum, event) => sum + contentBytes(event), 0) > MAX_CONTENT_BYTES;
}

/** Adds a member, unless the metadata has it, is full, or is not an object. */
export function addMember(metadata: Uint8Array, name: string, value: string): Uint8Array {
  const object = metadata.length === 0 ? Buffer.from('{}') : asBuffer(metadata);
  const members = parseObject(object);
  if (!members || name in members) return metadata;
  // Splice the text, because rewriting it could change numbers, escapes and spacing.
  const member = Buffer.from(`${Object.keys(members).length === 0 ? '' : ','}"${name}":${JSON.stringify(value)}`);
  if (object.length + member.length > MAX_METADATA_BYTES) return metadata;
  const end = object.lastIndexOf('}');
  return Buffer.concat([object.subarray(0, end), member, object.subarray(end)]);
}

/** Empty if the member is absent or not a string. */
export function readMember(metadata: Buffer, name: string): string {
  const value = parseObject(metadata)?.[name];
  return typeof value === 'string' ? value : '';
}

export function parseObject(bytes: Buffer): Record<string, unknown> | undefined {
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
