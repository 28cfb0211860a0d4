import { hasLongNumber, isShortestForm, JsonNumber, parseExactly, parseWithoutRounding } from '../json-numbers.js';
import { check, type Schema, validate } from './schema.js';
import { type Path, pathsWhere, replaceAt, valueAt } from './value-paths.js';
import { withStoredDigits } from './zod-input.js';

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
 * @param plain the JSON, if it is parsed already
 * @internal
 */
export function readPayload<Data>(
  schema: Schema<unknown, Data>,
  json: string,
  plain = parseWithoutRounding(json),
): Payload<Data> {
  let parsed: unknown;
  const exact = () => (parsed ??= parseExactly(json, { parseNumber: (digits) => new JsonNumber(digits) }));
  const withDecimals = (root: unknown) => withStoredDigits(schema, root, (path) => valueAt(exact(), path));
  const withDigits = (paths: readonly Path[]) =>
    paths.reduce(
      (root, path) => replaceAt(root, path, valueAt(exact(), path)),
      withDecimals(parseWithoutRounding(json)),
    );
  const stored = withDecimals(plain);
  const payload = { stored, data: validate(schema, stored), freshInput: () => withDigits([]) };
  if (!hasLongNumber(json)) return payload;

  // A double can hold 17 digits, but prints others if a shorter form exists.
  const printed = pathsWhere(
    stored,
    payload.data,
    (given, read) => typeof given === 'number' && read === String(given),
  );
  const changed = printed.filter((path) => !isShortestForm(String(valueAt(exact(), path))));
  if (changed.length === 0) return payload;
  const freshInput = () => withDigits(changed);
  const again = check(schema, freshInput());
  return again.issues ? payload : { stored, data: again.value, freshInput };
}
