// Writes payloads and recorded events as JSON without losing data.
import { types } from 'node:util';
import { hasProperty, invalid } from './checks.js';
import { stringifyExactly } from './json-numbers.js';

/** The kinds of object whose content JSON.stringify drops. */
const OPAQUE =
  /^(Map|Set|WeakMap|WeakSet|RegExp|Error|Promise|ArrayBuffer|DataView|Blob|File|URLSearchParams|Headers|FormData|.*Iterator|.*Generator)$/;

export function toJson(field: string, value: unknown): Buffer {
  try {
    return Buffer.from(stringifyExactly(value, refuseLoss));
  } catch (error) {
    throw invalid(field, `cannot be written as JSON: ${String(error)}`);
  }
}

/** Gets `value` after any `toJSON()`. */
function refuseLoss(holder: object, key: string, value: unknown): void {
  const lost = value === null && types.isDate(Reflect.get(holder, key)) ? 'invalid Date' : lossIn(value);
  if (lost) throw new TypeError(`the ${lost}${key && ` at "${key}"`} would be lost`);
}

function lossIn(value: unknown): string | undefined {
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : `number ${value}`;
  if (typeof value === 'symbol') return 'symbol';
  if (typeof value !== 'object') return undefined;
  return OPAQUE.exec(Object.prototype.toString.call(value).slice('[object '.length, -1))?.[0];
}

/** A number, or a decimal string where a number would be rounded. */
export function integerToJson(value: bigint): number | string {
  return value <= Number.MAX_SAFE_INTEGER ? Number(value) : String(value);
}

/** Lets `JSON.stringify` write a result whose properties are bigints, or maps of them. */
export function withToJSON<T extends object>(result: T): T {
  return Object.defineProperty(result, 'toJSON', { value: resultToJson, writable: true });
}

function resultToJson(this: object): object {
  // An application that has defined BigInt.prototype.toJSON keeps its format.
  const convert = (value: unknown): unknown => {
    if (value instanceof Map) return resultToJson.call(Object.fromEntries(value) as object);
    return typeof value === 'bigint' && !hasProperty(value, 'toJSON') ? integerToJson(value) : value;
  };
  return Object.fromEntries(Object.entries(this).map(([name, value]) => [name, convert(value)]));
}

/** The property `name` if parsing and writing the bytes gives them back, and otherwise `nameBase64`. */
export function bytesToJson(name: string, bytes: Buffer): object {
  if (bytes.length === 0) return {};
  try {
    const value: unknown = JSON.parse(bytes.toString());
    if (bytes.equals(Buffer.from(JSON.stringify(value)))) return { [name]: value };
  } catch {
    // The bytes are not JSON.
  }
  return { [`${name}Base64`]: bytes.toString('base64') };
}
