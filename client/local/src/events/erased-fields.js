// @ts-check
import { base64, bytesOf, UTF8, utf8Decoder } from '../encoding.js';
import { isSameState } from './copies.js';
/** @import { Entry } from './entries.js' */
/** @import { Removal } from './own-types.js' */

// A device repeats a field erasure in its own copies. That needs no network, so it is atomic with storing the notice.

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],]|[^\s{}[\],:"]+/g;

/** The log takes a payload for JSON by its bytes, whatever its content type. */
const textOf = (dataBase64 = '') => utf8Decoder().decode(bytesOf(dataBase64));

/**
 * Replaces the values at a pointer, in which `*` is every element or member. Numbers elsewhere keep their digits.
 * @type {(json: string, pointer: string, replacement?: string) => string}
 */
const replaceValues = (json, pointer, replacement = 'null') => {
  const wanted = pointer
    .split('/')
    .slice(1)
    .map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'));
  /** @type {(string | number | undefined)[]} the current name or index at each depth; undefined before a name */
  const path = [];
  let [result, copied, start] = ['', 0, 0];
  for (const { 0: token, index } of json.matchAll(JSON_TOKEN)) {
    const [last, name] = [path.length - 1, path.at(-1)];
    if (token === ',') path[last] = typeof name === 'number' ? name + 1 : undefined;
    else if (last >= 0 && name === undefined && token !== '}') path[last] = JSON.parse(token);
    else {
      if (token === '}' || token === ']') path.pop();
      else if (path.length === wanted.length) start = index;
      if (token === '{' || token === '[') path.push(token === '[' ? 0 : undefined);
      else if (path.length === wanted.length && wanted.every((one, i) => one === '*' || one === String(path[i]))) {
        result += json.slice(copied, start) + replacement;
        copied = index + token.length;
      }
    }
  }
  return result + json.slice(copied);
};

/**
 * A notice without `fields` is from a restore, which has changed the events before any device could read them.
 * @type {(json: string, notice: Removal) => string}
 */
const eraseInJson = (json, { fields: { data = [], metadata = [], tagNames = [] } = {} }) => {
  /** @type {(text: string, pointers: string[], under?: string) => string} */
  const erase = (text, pointers, under = '') =>
    pointers.reduce((rest, pointer) => replaceValues(rest, under + pointer), text);
  /** @type {{tags?: string[], dataBase64?: string}} */
  const { tags, dataBase64 } = JSON.parse(json);
  let erased = erase(erase(json, data, '/data'), metadata, '/metadata');
  if (tags) {
    const rest = tags.filter((tag) => !tagNames.some((name) => tag.startsWith(`${name}:`)));
    erased = replaceValues(erased, '/tags', JSON.stringify(rest));
  }
  if (dataBase64 && data.length > 0) {
    const payload = erase(textOf(dataBase64), data);
    erased = replaceValues(erased, '/dataBase64', `"${base64(UTF8.encode(payload))}"`);
  }
  return erased;
};

/** @type {(event: any, notice: Removal) => any} */
const eraseInEvent = (event, notice) => {
  const json = JSON.stringify(event);
  const erasedJson = eraseInJson(json, notice);
  if (erasedJson === json) return event;
  const erased = JSON.parse(erasedJson);
  erased.exactNumbers = erased.exactNumbers?.filter(
    (/** @type {string[][]} */ [path]) => typeof path.reduce((value, name) => value?.[name], erased) === 'number',
  );
  for (const list of ['tags', 'exactNumbers']) if (!erased[list]?.length) delete erased[list];
  return erased;
};

/** @type {(entry: Entry, notice: Removal) => Entry} */
const eraseInEntry = (entry, notice) => {
  const body = eraseInJson(entry.body, notice);
  return body === entry.body ? entry : { ...entry, body };
};

/**
 * Returns the function that applies a notice to an event of the log, or to an own entry at that position. It returns the
 * same object if nothing changes.
 * @type {(notice: Removal) => (copy: any, position?: number) => any}
 */
const fieldEraser = (notice) => {
  const changed = new Set(notice.redacted?.map(({ position }) => position));
  return (copy, position = copy.position) =>
    changed.has(position) ? ('body' in copy ? eraseInEntry : eraseInEvent)(copy, notice) : copy;
};

/** @param {any} event */
const sizeWithoutNulls = (event) =>
  [...(JSON.stringify(event) + textOf(event.dataBase64)).matchAll(JSON_TOKEN)].filter(([token]) => token !== 'null')
    .length;

/**
 * Whether an event is a later form of one that the device holds. A snapshot has no notices, so only this shows an erasure.
 * @type {(event: any, held: any) => boolean}
 */
const hasLostFields = (event, held) =>
  held?.position === event.position &&
  !isSameState(event, held, true) &&
  sizeWithoutNulls(event) < sizeWithoutNulls(held);

export { fieldEraser, hasLostFields };
