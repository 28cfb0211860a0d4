import { isDeepStrictEqual } from 'node:util';
import { withCauses } from '../causes.js';
import { JsonNumber, parseWithoutRounding } from '../json-numbers.js';
import { toJson } from '../json.js';
import { type Schema, validate } from './schema.js';

/**
 * Validates a new event's data, and returns JSON that the schema reads as the same value.
 *
 * @internal
 */
export function encodePayload<Data>(schema: Schema<unknown, Data>, input: unknown): { data: Data; json: string } {
  const data = validate(schema, input);
  let problem;
  // The output has the schema's defaults and lacks unknown properties, but a transform needs its input again.
  for (const candidate of [data, restricted(input, data), input]) {
    try {
      const json = toJson('data', candidate).toString();
      const changed = difference(data, validate(schema, parseWithoutRounding(json)), 'data');
      if (!changed) return { data, json };
      problem = `${changed} would change`;
    } catch (error) {
      problem = withCauses(error);
    }
  }
  throw new TypeError(
    `it would not be read back from JSON (${problem ?? ''}); a value that JSON lacks, such as a Date, needs a schema that converts it, such as z.coerce.date()`,
  );
}

/** The input without the properties that the output lacks. */
function restricted(input: unknown, output: unknown): unknown {
  if (!isContainer(input) || !isContainer(output)) return input;
  if (Array.isArray(input)) return input.map((element, index) => restricted(element, output[index]));
  const kept = Object.keys(input).filter((key) => key in output);
  return Object.fromEntries(kept.map((key) => [key, restricted(input[key], output[key])]));
}

/** The path of the first value that differs. An undefined property equals a missing one. */
function difference(written: unknown, read: unknown, path: string): string | undefined {
  if (written === read) return undefined;
  if (written instanceof JsonNumber) return Number(written) === Number(read) ? undefined : path;
  if (!isContainer(written) || !isContainer(read)) return isDeepStrictEqual(written, read) ? undefined : path;
  for (const key of new Set([...Object.keys(written), ...Object.keys(read)])) {
    const found = difference(written[key], read[key], `${path}.${key}`);
    if (found) return found;
  }
  return undefined;
}

/** An array or a plain object, of any realm. */
function isContainer(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false;
  return Array.isArray(value) || Reflect.getPrototypeOf(Reflect.getPrototypeOf(value) ?? value) === null;
}
