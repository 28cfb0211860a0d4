// JSON numbers with more digits than a double holds.
import { invalid, text } from './checks.js';
import { recognizeCopies } from './package-copies.js';

const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

/** What TypeScript does not declare yet. */
declare const JSON: Pick<typeof globalThis.JSON, 'stringify'> & {
  rawJSON(text: string): unknown;
  parse(text: string, reviver?: (key: string, value: unknown, context: { source: string }) => unknown): unknown;
};

/** A number in an event's `json` that is written digit for digit, as Java writes a `BigDecimal`. */
export class JsonNumber {
  /** `JSON.stringify` writes the digits as a string. `structuredClone` throws, since its copy would be no number. */
  readonly toJSON: () => string = toDigits;

  /** @throws VarveError `INVALID_ARGUMENT` unless `digits` is a JSON number, such as `'19.90'` */
  constructor(readonly digits: string) {
    if (!NUMBER.test(text('digits', digits))) throw invalid('digits', `must be a JSON number, but is "${digits}"`);
  }

  toString(): string {
    return this.digits;
  }
}

recognizeCopies(JsonNumber, 'JsonNumber');

function toDigits(this: JsonNumber): string {
  return this.digits;
}

/** How to parse a payload. */
export interface JsonOptions {
  /** Converts each number from its stored digits. `key` is its property name, or its index in an array. */
  parseNumber: (digits: string, key: string) => unknown;
}

/** @internal */
export function stringifyExactly(root: unknown, check: (holder: object, key: string, value: unknown) => void): string {
  return JSON.stringify(root, function (this: object, key, value: unknown) {
    check(this, key, value);
    const exact = exactNumber(this, key, value);
    return exact === undefined ? value : JSON.rawJSON(exact.toString());
  });
}

/** Gets `value` after any `toJSON()`. An application's `BigInt.prototype.toJSON` may write a string, but not round. */
function exactNumber(holder: object, key: string, value: unknown): bigint | JsonNumber | undefined {
  if (typeof value === 'bigint' || value instanceof JsonNumber) return value;
  if (typeof value === 'string' && NUMBER.test(value)) {
    const original: unknown = Reflect.get(holder, key);
    if (original instanceof JsonNumber) return original;
  } else if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
    const original: unknown = Reflect.get(holder, key);
    if (typeof original === 'bigint') return original;
  }
  return undefined;
}

/**
 * Parses like `JSON.parse`, except for the numbers that it would round: integers become bigints, fractions `JsonNumber`s.
 *
 * @internal
 */
export function parseWithoutRounding(json: string): unknown {
  return hasLongNumber(json) ? parseExactly(json, { parseNumber: toExactValue }) : JSON.parse(json);
}

/**
 * A double holds any 15 digits.
 *
 * @internal
 */
export function hasLongNumber(json: string): boolean {
  return /[\d.]{16}/.test(json);
}

/**
 * Whether the nearest double prints these significant digits.
 *
 * @internal
 */
export function isShortestForm(digits: string): boolean {
  return significantDigits(String(Number(digits))) === significantDigits(digits);
}

/** @internal */
export function isJsonNumber(digits: string): boolean {
  return NUMBER.test(digits);
}

function toExactValue(digits: string): number | bigint | JsonNumber {
  const number = Number(digits);
  if (/^-?\d+$/.test(digits)) return Number.isSafeInteger(number) ? number : BigInt(digits);
  const given = significantDigits(digits);
  const fits = given.length <= 17 && significantDigits(number.toPrecision(given.length || 1)) === given;
  return fits || isShortestForm(digits) ? number : new JsonNumber(digits);
}

function significantDigits(number: string): string {
  return number.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '');
}

/** @internal */
export function parseExactly(json: string, { parseNumber }: JsonOptions): unknown {
  if (typeof parseNumber !== 'function') throw invalid('parseNumber', 'must be a function');
  return JSON.parse(json, (key, value, { source }) => (typeof value === 'number' ? parseNumber(source, key) : value));
}
