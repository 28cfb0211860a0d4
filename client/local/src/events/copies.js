// @ts-check
import { seenEvent } from './numbers.js';

/**
 * Copies arrays, maps, sets, bytes, dates and plain objects deeply. Instances of other classes are shared, because a copy
 * would lose their methods.
 * @param {any} value
 * @param {Map<unknown, unknown>} [copies] of the objects so far; needed only if there may be cycles
 * @returns {any}
 */
function deepCopy(value, copies) {
  if (value === null || typeof value !== 'object') return value;
  if (copies?.has(value)) return copies.get(value);
  const type = Object.getPrototypeOf(value);
  if (ArrayBuffer.isView(value) && 'slice' in value) return /** @type {any} */ (value).slice();
  if (type === Date.prototype) return new Date(value);
  if (type === Map.prototype || type === Set.prototype) {
    const copy = new type.constructor();
    copies?.set(value, copy);
    for (const [key, item] of value.entries()) {
      if (copy instanceof Map) copy.set(deepCopy(key, copies), deepCopy(item, copies));
      else copy.add(deepCopy(item, copies));
    }
    return copy;
  }
  if (type !== Array.prototype && type !== Object.prototype && type !== null) return value;
  const copy = type === Array.prototype ? value.slice() : { ...value };
  if (type === null) Object.setPrototypeOf(copy, null);
  copies?.set(value, copy);
  for (const key of Object.keys(copy)) if (typeof copy[key] === 'object') copy[key] = deepCopy(copy[key], copies);
  return copy;
}

/**
 * An event as one view or reducer gets it. The application may change it, so nothing else holds it.
 * @param {unknown} event
 */
const copyEvent = (event) => seenEvent(deepCopy(event));

/** @param {unknown} state of a reducer */
const copyState = (state) => deepCopy(state, new Map());

/** The classes whose contents can be compared. */
const COMPARABLE = /^(Object|Array|Map|Set|Date|Uint8Array|undefined)$/;

/**
 * Whether two states have the same values and classes. Objects of other classes may hide values, and so differ, unless one is
 * a structured clone of the other.
 * @type {(one: any, other: any, isClone?: boolean, seen?: Map<unknown, unknown>) => boolean}
 */
const isSameState = (one, other, isClone = false, seen = new Map()) => {
  if (Object.is(one, other)) return true;
  if (Object(one) !== one || Object(other) !== other) return false;
  if (seen.has(one)) return seen.get(one) === other;
  // By name, because a structured clone may be of another realm.
  const type = one.constructor?.name;
  if (type !== other.constructor?.name || !(isClone || COMPARABLE.test(type))) return false;
  seen.set(one, other);
  const [these, those] = [one, other].map((value) =>
    value instanceof Date
      ? [+value]
      : [...(value instanceof Map || value instanceof Set ? value.entries() : Object.entries(value))].flat(),
  );
  return these.length === those.length && these.every((part, i) => isSameState(part, those[i], isClone, seen));
};

export { copyEvent, copyState, isSameState };
