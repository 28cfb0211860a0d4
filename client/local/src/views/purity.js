// @ts-check
import { copyEvent } from '../events/copies.js';
/** @import { Reducer } from '../events/reducer.js' */
/** @import { SeenEvent } from '../varve-local.js' */

let refusedWrites = 0;

const refuseWrite = () => {
  refusedWrites++;
  throw new TypeError('the state is read-only');
};

const COLLECTION_WRITES = { set: refuseWrite, add: refuseWrite, delete: refuseWrite, clear: refuseWrite };

/** @type {WeakMap<object, object>} so that a part keeps its identity */
const readOnlyParts = new WeakMap();

/**
 * Guards only the parts that are read, which is much cheaper than a copy.
 * @type {(value: unknown) => unknown}
 */
const readOnly = (value) => {
  if (value === null || typeof value !== 'object' || value instanceof Date || Object.isFrozen(value)) return value;
  if (value instanceof Set) return Object.assign(new Set(Array.from(value, readOnly)), COLLECTION_WRITES);
  if (value instanceof Map)
    return Object.assign(new Map(Array.from(value, ([key, item]) => [key, readOnly(item)])), COLLECTION_WRITES);
  const guarded =
    readOnlyParts.get(value) ??
    new Proxy(value, {
      get: (target, key) => readOnly(Reflect.get(target, key)),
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
