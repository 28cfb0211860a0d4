import { invalid } from '../errors.js';
import { EXACT, EXACT_WHOLE } from './numbers.js';

const LONE_SURROGATE = /[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/;
const HALF = 'has half of a character that takes two (a text cut within an emoji): it cannot be UTF-8';
/** Objects and arrays within each other: a gateway takes 1,000, three of them around the data. */
const MAX_DEPTH = 997;
const MAX_PROPERTY = 50_000; // characters of a property's name, of a gateway's parser
const INSTEAD = {
  '[object Map]': 'give Object.fromEntries(map)',
  '[object Set]': 'give [...set]',
  '[object Error]': 'give its message',
};

const isBytes = (value) => value instanceof ArrayBuffer || ArrayBuffer.isView(value) || tagOf(value) === '[object ArrayBuffer]';
const isBlob = (value) => typeof Blob === 'function' && value instanceof Blob;
const tagOf = (value) => Object.prototype.toString.call(value);

/** Writes a value as JSON from which the same is read again; refuses, with its path, what JSON would change. */
class JsonWriter {
  #path;
  #within = [];

  constructor(field) {
    this.#path = [field];
  }

  write(value, literal) {
    switch (typeof value) {
      case 'string':
        if (LONE_SURROGATE.test(value)) this.#refuse(HALF);
        return JSON.stringify(value);
      case 'number':
        return this.#number(value, literal);
      case 'boolean':
        return String(value);
      case 'object':
        return value === null ? 'null' : this.#object(value);
      case 'bigint':
        return this.#refuse('is a BigInt, which would be read as a rounded number: give a string, or the data as dataJson');
      default:
        return this.#refuse(`is ${typeof value === 'undefined' ? 'undefined' : `a ${typeof value}`}, which JSON cannot say`);
    }
  }

  #refuse(why) {
    const path = this.#path.reduce((before, key) =>
      before + (typeof key === 'number' ? `[${key}]` : /^[\p{L}_$][\p{L}\p{N}_$]*$/u.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`),
    );
    throw invalid(path, `${path} ${why}`);
  }

  #number(value, literal) {
    if (literal !== undefined && Object.is(Number(literal), value)) return literal;
    if (!Number.isFinite(value)) this.#refuse(`is ${value}, which JSON cannot say`);
    if (Object.is(value, -0)) return '-0';
    const whole = Number.isSafeInteger(value) ? undefined : EXACT_WHOLE.get(value);
    if (whole === null) this.#refuse(`is ${value} in JavaScript, and several numbers that were read are: give the data as dataJson`);
    return whole ?? String(value);
  }

  #object(value) {
    if (JSON.isRawJSON?.(value)) return value.rawJSON;
    if (isBytes(value) || isBlob(value)) this.#refuse('is binary: bytes are data as a whole, or a string in base64');
    if (typeof value.toJSON === 'function') return this.#converted(value);
    const tag = tagOf(value);
    if (['[object Number]', '[object String]', '[object Boolean]'].includes(tag)) return this.write(value.valueOf());
    if (this.#within.includes(value)) this.#refuse('contains itself');
    if (this.#within.length === MAX_DEPTH) this.#refuse(`is nested too deep: at most ${MAX_DEPTH} objects and arrays may lie within each other`);
    this.#within.push(value);
    const json = Array.isArray(value) ? this.#array(value) : this.#members(value, tag);
    this.#within.pop();
    return json;
  }

  /** Dates and others say themselves what they are in JSON. */
  #converted(value) {
    const converted = value.toJSON(String(this.#path.at(-1)));
    if (converted === null && value instanceof Date) this.#refuse('is a date that is none');
    if (typeof converted !== 'object' || converted === null) return this.write(converted);
    if (typeof converted.toJSON === 'function') this.#refuse('has a toJSON() whose result has one');
    return this.write(converted);
  }

  #array(array) {
    const exact = EXACT.get(array);
    const parts = [];
    for (let i = 0; i < array.length; i++) parts.push(this.#member(i, array[i], exact?.get(String(i))));
    const other = Object.keys(array).length === array.length ? undefined : Object.keys(array).find((key) => !/^\d+$/.test(key));
    if (other !== undefined) this.#refuse(`has a property '${other}' beside its elements, which JSON would drop`);
    return `[${parts.join(',')}]`;
  }

  #members(object, tag) {
    if (tag !== '[object Object]' && tag !== '[object Module]') {
      this.#refuse(`is a ${tag.slice(8, -1)}, which JSON would change${tag in INSTEAD ? `: ${INSTEAD[tag]}` : ''}`);
    }
    const keys = Object.keys(object);
    const kind = Object.getPrototypeOf(object);
    if (keys.length === 0 && kind !== null && Object.getPrototypeOf(kind) !== null) {
      this.#refuse(`is a ${kind.constructor?.name} without properties of its own: JSON would make it {}`);
    }
    const exact = EXACT.get(object);
    const parts = [];
    for (const key of keys) {
      if (object[key] === undefined) continue; // as good as not there
      if (LONE_SURROGATE.test(key)) this.#refuse(`has a property whose name ${HALF}`);
      if (key.length > MAX_PROPERTY) this.#refuse(`has a property whose name has ${key.length} characters; at most ${MAX_PROPERTY}`);
      parts.push(`${JSON.stringify(key)}:${this.#member(key, object[key], exact?.get(key))}`);
    }
    return `{${parts.join(',')}}`;
  }

  #member(key, value, literal) {
    this.#path.push(key);
    const json = this.write(value, literal);
    this.#path.pop();
    return json;
  }
}

/** An event's data as JSON, each number as the log has it. */
export function dataJson(event) {
  if (event.dataBase64 !== undefined || event.data === undefined) return undefined;
  return new JsonWriter('data').write(event.data, EXACT.get(event)?.get('data'));
}

export { LONE_SURROGATE, HALF, isBytes, isBlob, JsonWriter };
