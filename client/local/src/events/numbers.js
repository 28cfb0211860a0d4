import { bytesOf } from '../encoding.js';

/** What JavaScript may round: a number of many digits, or with a large exponent. Any other is the same read and written. */
const MAYBE_ROUNDED = /[\d.]{16}|\d[eE][+-]?\d{3}/;
const NUMBER = /-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

/** The digits and the exponent of a number, the same for all ways to write it. */
function decimal(literal) {
  const [, sign, whole, fraction = '', exponent = '0'] = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/.exec(literal);
  const digits = whole + fraction;
  const significant = digits.replace(/0+$/, '');
  const number = significant.replace(/^0+/, '');
  return number === '' ? '0' : `${sign}${number}e${Number(exponent) - fraction.length + digits.length - significant.length}`;
}

function isRounded(literal) {
  const value = Number(literal);
  return !Number.isFinite(value) || decimal(literal) !== decimal(String(value));
}

/** Where the string that begins at `quote` ends. */
function endOfString(text, quote) {
  for (let end = quote; ; ) {
    end = text.indexOf('"', end + 1);
    if (end < 0) return text.length;
    let backslashes = 0;
    while (text[end - 1 - backslashes] === '\\') backslashes++;
    if (backslashes % 2 === 0) return end + 1;
  }
}

/**
 * Parses an event, or an answer with `events`. What JavaScript rounds is a rounded number as ever, and stands as it was
 * written in the event's `exactNumbers`: a list of [path, text].
 */
function parseEvents(text) {
  if (!MAYBE_ROUNDED.test(text)) return JSON.parse(text);
  const mark = `number ${Math.random()} `;
  const parts = [];
  let copied = 0;
  for (let at = 0; at < text.length; ) {
    const found = text.indexOf('"', at);
    const quote = found < 0 ? text.length : found;
    const between = text.slice(at, quote);
    if (MAYBE_ROUNDED.test(between)) {
      const marked = between.replace(NUMBER, (literal) => (isRounded(literal) ? `"${mark}${literal}"` : literal));
      if (marked !== between) {
        parts.push(text.slice(copied, at), marked);
        copied = quote;
      }
    }
    at = found < 0 ? quote : endOfString(text, quote);
  }
  if (parts.length === 0) return JSON.parse(text);
  const value = JSON.parse(parts.join('') + text.slice(copied));
  for (const event of Array.isArray(value.events) ? value.events : [value]) {
    const exact = [];
    unmark(event, mark, [], exact);
    if (exact.length > 0) event.exactNumbers = exact;
  }
  return value;
}

function unmark(holder, mark, path, exact) {
  for (const [key, value] of Object.entries(holder)) {
    if (typeof value === 'string' && value.startsWith(mark)) {
      const literal = value.slice(mark.length);
      exact.push([[...path, key], literal]);
      holder[key] = Number(literal);
    } else if (value !== null && typeof value === 'object') unmark(value, mark, [...path, key], exact);
  }
}

/** How the numbers of an object or array that was read are written exactly: holder → Map key → text. */
const EXACT = new WeakMap();
/**
 * The same by value, for whole numbers that were copied out of what was read: any of them reads as this number in
 * JavaScript. Null when there were several.
 */
const EXACT_WHOLE = new Map();
const EXACT_WHOLE_KEPT = 50_000;

function rememberExact(event) {
  for (const [path, literal] of event.exactNumbers) {
    const last = path.at(-1);
    const holder = path.slice(0, -1).reduce((value, key) => value[key], event);
    if (!EXACT.has(holder)) EXACT.set(holder, new Map());
    EXACT.get(holder).set(last, literal);
    const value = Number(literal);
    if (!Number.isInteger(value) || Number.isSafeInteger(value)) continue;
    const known = EXACT_WHOLE.get(value);
    EXACT_WHOLE.set(value, known === undefined || known === literal ? literal : null);
    if (EXACT_WHOLE.size > EXACT_WHOLE_KEPT) EXACT_WHOLE.delete(EXACT_WHOLE.keys().next().value);
  }
}

/** An event of the log or of the buffer as applications get it: bytes as `data` too, and its numbers known exactly. */
function seenEvent(event) {
  if (event.exactNumbers !== undefined) rememberExact(event);
  if (event.dataBase64 !== undefined && !('data' in event)) {
    let bytes;
    // Not enumerable, so that it is neither stored nor sent to other tabs beside dataBase64.
    Object.defineProperty(event, 'data', { get: () => (bytes ??= bytesOf(event.dataBase64)) });
  }
  return event;
}

export { parseEvents, EXACT, EXACT_WHOLE, seenEvent };
