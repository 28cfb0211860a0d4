import { hasLongNumber, isShortestForm, JsonNumber, parseExactly, parseWithoutRounding } from '../json-numbers.js';
import { plainCopy } from './plain-copy.js';
import { check, decimalPaths, outputOf, type Schema } from './schema.js';
import { pathsWhere, replaceAt, valueAt } from './value-paths.js';

/** @internal */
export interface Payload<Data = unknown> {
  /** What the schema has got. */
  readonly stored: unknown;
  /** What it has returned. */
  readonly data: Data;
}

/**
 * Validates stored JSON. Numbers reach the schema as doubles where they can, and with their digits where it needs them.
 *
 * @param stored the parsed JSON, which this changes
 * @internal
 */
export function readPayload<Data>(
  schema: Schema<unknown, Data>,
  json: string,
  stored = parseWithoutRounding(json),
): Payload<Data> {
  let parsed: unknown;
  const exact = () => (parsed ??= parseExactly(json, { parseNumber: (digits) => new JsonNumber(digits) }));
  let result = check(schema, stored);
  while (result.issues) {
    const paths = decimalPaths(result.issues).filter((path) => typeof valueAt(stored, path) === 'number');
    if (paths.length === 0) break;
    for (const path of paths) stored = replaceAt(stored, path, valueAt(exact(), path));
    result = check(schema, stored);
  }
  const data = outputOf(result);
  if (!hasLongNumber(json)) return { stored, data };

  // A double can hold 17 digits, but prints others if a shorter form exists.
  const printed = pathsWhere(stored, data, (given, read) => typeof given === 'number' && read === String(given));
  const changed = printed.filter((path) => !isShortestForm(String(valueAt(exact(), path))));
  if (changed.length === 0) return { stored, data };
  const digits = changed.reduce((root, path) => replaceAt(root, path, valueAt(exact(), path)), plainCopy(stored));
  const again = check(schema, digits);
  return again.issues ? { stored, data } : { stored: digits, data: again.value };
}
