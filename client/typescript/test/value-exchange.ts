// Writes or reads the events that GeneratedValuesTest has declared, and prints the result as a line of JSON.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { inspect, isDeepStrictEqual } from 'node:util';
import { toNewEvent, toRecordedEvent } from '../src/events.js';
import { RecordedEvent } from '../src/generated/varve/v1/event.js';
import { type EventType, JsonNumber, type NewEvent } from '../src/index.js';

type Case = [type: EventType<string, unknown, unknown, unknown>, written: unknown, expected: unknown];

const [, , mode, payloadsFile = ''] = process.argv;

/** A default that gives the value only in a writer, so a reader needs it stored. */
export const generated = (value: string) => () => (mode === 'write' ? value : randomUUID());

const stored = (event: NewEvent) =>
  toRecordedEvent(RecordedEvent.create({ ...toNewEvent('event', event), position: 1n }));

/** The other languages have one absent value, and write some decimals with an exponent. */
function comparable(value: unknown): unknown {
  if (value instanceof JsonNumber) {
    const [mantissa = '', exponent = '0'] = value.digits.toLowerCase().split('e');
    return [BigInt(mantissa.replace('.', '')), Number(exponent) - (mantissa.split('.')[1]?.length ?? 0)];
  }
  if (value instanceof Set) return new Set([...value].map(comparable));
  if (Array.isArray(value)) return value.map(comparable);
  if (typeof value !== 'object' || value === null || value instanceof Date) return value;
  const present = Object.entries(value).filter(([, one]) => one !== null && one !== undefined);
  return Object.fromEntries(present.map(([key, one]) => [key, comparable(one)]));
}

function write([type, written]: Case) {
  try {
    return { payload: Buffer.from(stored(type('s', written)).data).toString(), refusal: '' };
  } catch (error) {
    return { payload: '', refusal: String(error) };
  }
}

function read([type, , expected]: Case, payload = ''): string {
  try {
    const value = type.decode(stored({ source: 's', type: type.type, data: Buffer.from(payload) }));
    const show = (one: unknown) => inspect(one, { depth: null, breakLength: Infinity });
    return isDeepStrictEqual(comparable(value), comparable(expected))
      ? ''
      : `${show(value)} instead of ${show(expected)}`;
  } catch (error) {
    return String(error);
  }
}

export function exchange(cases: Case[]): void {
  const payloads = mode === 'read' ? (JSON.parse(readFileSync(payloadsFile, 'utf8')) as string[]) : undefined;
  console.log(JSON.stringify(payloads ? cases.map((one, index) => read(one, payloads[index])) : cases.map(write)));
}
