/**
 * Schemas of zod 4 for values that JSON lacks. Unlike coercing schemas, they keep an absent value absent, and change no
 * digit. They store what Java and Python do.
 *
 * @module varve-client/zod
 */
import { types } from 'node:util';
import { z } from 'zod/v4';
import { isJsonNumber, JsonNumber } from './json-numbers.js';
import type { ExactNumberTest } from './model/zod-input.js';

const ISO_TIME = z.iso.datetime({ offset: true });

/** A `Date`, stored in ISO 8601. A stored time needs an offset, and is cut to milliseconds when it is read. */
export function time(): z.ZodType<Date, Date> {
  const withoutZoneId = (value: unknown) => (typeof value === 'string' ? value.replace(/\[.+]$/, '') : value);
  const isTime = (value: unknown) =>
    types.isDate(value) ? !Number.isNaN(value.getTime()) : ISO_TIME.safeParse(withoutZoneId(value)).success;
  return z
    .custom<Date>(isTime, 'must be a Date, or ISO 8601 with an offset')
    .transform((value) => new Date(withoutZoneId(value) as Date | string));
}

/** A decimal such as `'19.90'`, stored as a number with exactly these digits, and read as a `JsonNumber`. */
export function decimal(): z.ZodType<JsonNumber, JsonNumber | string | bigint> {
  const isDecimal = (value: unknown) =>
    value instanceof JsonNumber || typeof value === 'bigint' || (typeof value === 'string' && isJsonNumber(value));
  const problem = "must be a decimal as a string, such as '19.90', a JsonNumber or a bigint";
  return exactNumber(isDecimal, problem, (digits) => new JsonNumber(digits));
}

/** A `bigint`, stored as a number with all its digits. */
export function bigInteger(): z.ZodType<bigint, bigint> {
  const isInteger = (value: unknown) =>
    typeof value === 'bigint' || Number.isSafeInteger(value) || (typeof value === 'string' && /^-?\d+$/.test(value));
  return exactNumber(isInteger, 'must be an integer', BigInt);
}

function exactNumber<Output, Input>(
  isValid: (value: unknown) => boolean,
  problem: string,
  parse: (digits: string) => Output,
): z.ZodType<Output, Input> {
  const convert = (value: unknown) => parse(String(value));
  const test: ExactNumberTest = Object.assign(isValid, {
    toExactNumber: (value: unknown) => (isValid(value) ? convert(value) : value),
  });
  return z.custom<Input>(test, problem).transform(convert);
}
