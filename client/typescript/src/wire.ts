// Converts the values that many messages share.
import { invalid } from './checks.js';
import type { Duration } from './generated/google/protobuf/duration.js';
import type { Timestamp } from './generated/google/protobuf/timestamp.js';

export const NO_BYTES: Buffer = Buffer.alloc(0);

/** The same memory as a Buffer. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function formatUuid(bytes: Uint8Array): string {
  return asBuffer(bytes)
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

export function toDuration(millis: number): Duration {
  const seconds = Math.floor(millis / 1000);
  return { seconds: BigInt(seconds), nanos: (millis - seconds * 1000) * 1e6 };
}

export function toMillis(time: Duration | undefined): number {
  return time ? Number(time.seconds) * 1000 + Math.floor(time.nanos / 1e6) : 0;
}

export function toTimestamp(field: string, date: Date): Timestamp {
  if (!(date instanceof Date) || Number.isNaN(date.getTime())) throw invalid(field, 'must be a valid Date');
  return toDuration(date.getTime());
}

export function toDate(time: Timestamp | undefined): Date | undefined {
  return time && new Date(toMillis(time));
}
