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
  if (type === Uint8Array.prototype) return value.slice();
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

/**
 * Whether a structured clone has kept all values and classes of its original.
 * @type {(copy: any, original: any, seen?: Set<unknown>) => boolean}
 */
const isFaithful = (copy, original, seen = new Set()) => {
  if (Object.is(copy, original) || seen.has(copy)) return true;
  if (Object(copy) !== copy || Object(original) !== original) return false;
  // By name, because a structured clone may be of another realm.
  if (copy.constructor?.name !== original.constructor?.name) return false;
  seen.add(copy);
  const [now, before] = [copy, original].map((value) =>
    value instanceof Map || value instanceof Set ? [...value] : Object.values(value),
  );
  return now.length === before.length && now.every((part, i) => isFaithful(part, before[i], seen));
};

export { copyEvent, copyState, isFaithful };
