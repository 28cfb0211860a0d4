// Finds where a schema's output says something else than the stored JSON.
import { types } from 'node:util';
import { clock } from '../clock.js';
import type { Payload } from './payload-reader.js';
import { check, type Schema } from './schema.js';
import { difference, type Path, pathsWhere, replaceAt } from './value-paths.js';
import { storableInput } from './zod-input.js';

const DAY_MS = 86_400_000;

/**
 * Returns where a second read gives another value. It can block for a millisecond, so that the time differs too.
 *
 * @internal
 */
export function generatedValue(schema: Schema, { data, freshInput }: Payload): Path | undefined {
  const now = Date.now();
  // A fake clock stands still.
  const limit = clock.now() + 2;
  while (Date.now() === now && clock.now() < limit);
  const again = check(schema, freshInput());
  return again.issues ? undefined : difference(data, again.value);
}

/**
 * Returns where a default looks like the current day or second, which two reads in a row do not show.
 *
 * @internal
 */
export function currentTimeDefault(schema: Schema, { freshInput }: Payload): Path | undefined {
  const isNow = (millis: number) => Math.abs(millis - Date.now()) < 2 * DAY_MS;
  const isCurrent = (value: unknown) =>
    typeof value === 'number'
      ? isNow(value) || isNow(value * 1_000)
      : (types.isDate(value) || (typeof value === 'string' && /^\d{4}-\d\d-\d\d/.test(value))) &&
        isNow(new Date(value).getTime());
  const stored = freshInput();
  const read = storableInput(schema, stored, true);
  return pathsWhere(stored, read, (given, added) => given === undefined && isCurrent(added))[0];
}

/**
 * Returns where a coercing schema has turned an absent value into 1970, or into its name.
 *
 * @internal
 */
export function coercedAbsence(given: unknown, data: unknown): Path | undefined {
  const isCoerced = (before: unknown, after: unknown) =>
    ((before === null || before === undefined) && after === String(before)) ||
    (before === null && types.isDate(after) && after.getTime() === 0);
  return given === data ? undefined : pathsWhere(given, data, isCoerced)[0];
}

/**
 * Whether the output is the same with an invalid value in place of a stored one, as it is not if a transform renames it.
 *
 * @internal
 */
export function isUnused(schema: Schema, { data, freshInput }: Payload, path: Path): boolean {
  const changed = check(schema, replaceAt(freshInput(), path, Number.NaN));
  return !changed.issues && !difference(data, changed.value);
}

/** @internal */
export const USE_EXACT_SCHEMAS = 'use a schema that does not coerce, such as time() or decimal() of varve-client/zod';
