/**
 * Schemas of zod 4 for values that JSON lacks. Unlike coercing schemas, they keep an absent value absent, and change no
 * digit. They store what Java and Python do.
 *
 * @module varve-client/zod
 */
import { types } from 'node:util';
import { z } from 'zod/v4';
import { isJsonNumber, JsonNumber } from './json-numbers.js';
import { NOT_A_DECIMAL } from './model/schema.js';

const ISO_TIME = z.iso.datetime({ offset: true });

/** A `Date`, stored in ISO 8601. A stored time needs an offset, and is cut to milliseconds when it is read. */
export function time(): z.ZodType<Date, Date> {
  const isTime = (value: unknown) =>
    types.isDate(value) ? !Number.isNaN(value.getTime()) : ISO_TIME.safeParse(value).success;
  return z.custom<Date>(isTime, 'must be a Date, or ISO 8601 with an offset').transform((value) => new Date(value));
}

/** A decimal such as `'19.90'`, stored as a number with exactly these digits, and read as a `JsonNumber`. */
export function decimal(): z.ZodType<JsonNumber, JsonNumber | string | bigint> {
  const isDecimal = (value: unknown) =>
    value instanceof JsonNumber || typeof value === 'bigint' || (typeof value === 'string' && isJsonNumber(value));
  return z
    .custom<JsonNumber | string | bigint>(isDecimal, NOT_A_DECIMAL)
    .transform((value) => new JsonNumber(String(value)));
}

/** A `bigint`, stored as a number with all its digits. */
export function bigInteger(): z.ZodType<bigint, bigint> {
  const isInteger = (value: unknown) =>
    typeof value === 'bigint' || Number.isSafeInteger(value) || (typeof value === 'string' && /^-?\d+$/.test(value));
  return z.custom<bigint | number | string>(isInteger, 'must be an integer').transform(BigInt) as z.ZodType<
    bigint,
    bigint
  >;
}
