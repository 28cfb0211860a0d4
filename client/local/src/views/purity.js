// @ts-check
import { copyEvent } from '../events/copies.js';
/** @import { Reducer } from '../events/reducer.js' */
/** @import { SeenEvent } from '../varve-local.js' */

let refusedWrites = 0;

const refuseWrite = () => {
  refusedWrites++;
  throw new TypeError('the state is read-only');
};

/** @type {WeakMap<object, object>} so that a part keeps its identity */
const readOnlyParts = new WeakMap();

/**
 * Replaces a method of a map, set or date, which cannot be called on a proxy.
 * @type {(target: any, key: string | symbol, guard: (value: unknown) => unknown) => unknown}
 */
const guardedMethod = (target, key, guard) => {
  if (/^(set|add|delete|clear)/.test(String(key))) return refuseWrite;
  return (/** @type {unknown[]} */ ...given) => {
    const isLookup = (key === 'get' || key === 'has') && typeof given[0] !== 'object';
    if (isLookup || target instanceof Date) return guard(target[key](...given));
    const items = Array.from(target, (item) => (target instanceof Map ? item.map(guard) : guard(item)));
    return new target.constructor(items)[key](...given);
  };
};

/**
 * Guards only the parts that are read, which is much cheaper than a copy.
 * @type {(value: any) => any}
 */
const readOnly = (value) => {
  if (value === null || typeof value !== 'object') return value;
  const known = readOnlyParts.get(value);
  if (known) return known;
  const hasMethods = value instanceof Map || value instanceof Set || value instanceof Date;
  if (Object.isFrozen(value) && !hasMethods) {
    // A proxy cannot replace the parts of a frozen object, which may still be changed.
    const copy = Array.isArray(value) ? [] : Object.create(Object.getPrototypeOf(value));
    readOnlyParts.set(value, copy);
    for (const key of Object.keys(value)) copy[key] = readOnly(value[key]);
    return Object.freeze(copy);
  }
  const guarded = new Proxy(value, {
    get: (target, key) =>
      hasMethods && typeof target[key] === 'function' && key !== 'constructor'
        ? guardedMethod(target, key, readOnly)
        : readOnly(target[key]),
    defineProperty: refuseWrite,
    deleteProperty: refuseWrite,
  });
  readOnlyParts.set(value, guarded);
  return guarded;
};

/**
 * Whether a reducer leaves its argument unchanged for these events. False if it fails on a guarded one for any reason.
 * @type {(reducer: Reducer, state: unknown, events: SeenEvent[]) => boolean}
 */
const isPureFor = ({ reduce }, state, events) => {
  const before = refusedWrites;
  try {
    events.reduce((guarded, event) => reduce(guarded, copyEvent(event)), readOnly(state));
    return refusedWrites === before;
  } catch {
    return false;
  }
};

export { isPureFor };
