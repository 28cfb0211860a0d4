// @ts-check
import { invalid } from './errors.js';
import { copyState } from './events/copies.js';
import { name } from './events/event-body.js';
/** @import { KeptReducer } from './events/reducer.js' */
/** @import { LOG_LIMITS } from './limits.js' */

const KEPT_REDUCER_FIELDS = ['prefix', 'reduce', 'initial', 'cacheAs'];

/** @type {(entry: any, field: string, limits: typeof LOG_LIMITS) => KeptReducer} */
const checkedReducer = (entry, field, limits) => {
  const unknown = Object.keys(entry).find((key) => !KEPT_REDUCER_FIELDS.includes(key));
  if (unknown !== undefined)
    throw invalid(
      `${field}.${unknown}`,
      `${field} has no option '${unknown}'; it has ${KEPT_REDUCER_FIELDS.join(', ')}`,
    );
  const { prefix, reduce, initial, cacheAs } = entry;
  name(prefix, `${field}.prefix`, limits);
  if (typeof reduce !== 'function')
    throw invalid(`${field}.reduce`, `${field}.reduce must be a function (state, event) → state`);
  if (!('initial' in entry))
    throw invalid(`${field}.initial`, `${field}.initial must be the state of a source without events`);
  if (Object(initial) === initial && copyState(initial) === initial)
    throw invalid(`${field}.initial`, `${field}.initial must be plain data: a stored state loses its class`);
  name(cacheAs, `${field}.cacheAs`, limits);
  return { prefix, reduce, initial, cacheAs };
};

/**
 * Checks the option `keep`. A reducer's prefix is kept for default views too.
 * @param {unknown} keep
 * @param {typeof LOG_LIMITS} limits
 * @returns {{prefixes: string[], reducers: KeptReducer[]}}
 */
function parseKeep(keep = [], limits) {
  if (keep === 'all') return { prefixes: [''], reducers: [] };
  if (!Array.isArray(keep)) throw invalid('keep', "keep must be 'all', or an array of source prefixes and reducers");
  /** @type {KeptReducer[]} */
  const reducers = [];
  const prefixes = keep.map((entry, i) => {
    if (typeof entry !== 'object' || entry === null) return name(entry, `keep[${i}]`, limits);
    const reducer = checkedReducer(entry, `keep[${i}]`, limits);
    if (
      reducers.some(
        ({ prefix, cacheAs }) =>
          cacheAs === reducer.cacheAs && (prefix.startsWith(reducer.prefix) || reducer.prefix.startsWith(prefix)),
      )
    ) {
      throw invalid(
        `keep[${i}].cacheAs`,
        `two entries of keep have the cacheAs '${reducer.cacheAs}' for the same sources`,
      );
    }
    reducers.push(reducer);
    return reducer.prefix;
  });
  return { prefixes, reducers };
}

export { parseKeep };
