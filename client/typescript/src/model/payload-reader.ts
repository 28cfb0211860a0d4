import { hasLongNumber, isShortestForm, JsonNumber, parseExactly, parseWithoutRounding } from '../json-numbers.js';
import { check, decimalPaths, outputOf, type Schema } from './schema.js';
import { type Path, pathsWhere, replaceAt, valueAt } from './value-paths.js';

/** @internal */
export interface Payload<Data = unknown> {
  /** What the schema has got. */
  readonly stored: unknown;
  /** What it has returned. */
  readonly data: Data;
  /** Makes the input for another read, because a schema may change its input, or return a part of it. */
  readonly freshInput: () => unknown;
}

/**
 * Validates stored JSON. Numbers reach the schema as doubles where they can, and with their digits where it needs them.
 *
 * @param stored the JSON, if it is parsed already
 * @internal
 */
export function readPayload<Data>(
  schema: Schema<unknown, Data>,
  json: string,
  stored = parseWithoutRounding(json),
): Payload<Data> {
  let parsed: unknown;
  const exact = () => (parsed ??= parseExactly(json, { parseNumber: (digits) => new JsonNumber(digits) }));
  const withDigits = (paths: readonly Path[]) =>
    paths.reduce((root, path) => replaceAt(root, path, valueAt(exact(), path)), parseWithoutRounding(json));
  const decimals = new Map<string, Path>();
  let result = check(schema, stored);
  while (result.issues) {
    const { size } = decimals;
    for (const path of decimalPaths(result.issues))
      if (valueAt(exact(), path) instanceof JsonNumber) decimals.set(JSON.stringify(path), path);
    if (decimals.size === size) break;
    result = check(schema, (stored = withDigits([...decimals.values()])));
  }
  const payload = { stored, data: outputOf(result), freshInput: () => withDigits([...decimals.values()]) };
  if (!hasLongNumber(json)) return payload;

  // A double can hold 17 digits, but prints others if a shorter form exists.
  const printed = pathsWhere(
    stored,
    payload.data,
    (given, read) => typeof given === 'number' && read === String(given),
  );
  const changed = printed.filter((path) => !isShortestForm(String(valueAt(exact(), path))));
  if (changed.length === 0) return payload;
  const freshInput = () => withDigits([...decimals.values(), ...changed]);
  const again = check(schema, freshInput());
  return again.issues ? payload : { stored, data: again.value, freshInput };
}
