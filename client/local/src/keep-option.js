// @ts-check
import { invalid } from './errors.js';
import { name } from './events/event-body.js';
/** @import { LOG_LIMITS } from './limits.js' */

/** @typedef {{prefixes: string[], histories: string[]}} Kept the `histories` are among the `prefixes` */

const KEEP_FIELDS = ['prefix', 'history'];

/** @type {(entry: unknown, field: string, limits: typeof LOG_LIMITS) => {prefix: string, history: boolean}} */
const keepEntry = (entry, field, limits) => {
  if (typeof entry !== 'object' || entry === null) return { prefix: name(entry, field, limits), history: false };
  const unknown = Object.keys(entry).find((key) => !KEEP_FIELDS.includes(key));
  if (unknown !== undefined)
    throw invalid(`${field}.${unknown}`, `${field} has no option '${unknown}'; it has prefix and history`);
  const { prefix, history } = /** @type {Record<string, unknown>} */ (entry);
  if (typeof history !== 'boolean') throw invalid(`${field}.history`, `${field}.history must be true or false`);
  return { prefix: name(prefix, `${field}.prefix`, limits), history };
};

/**
 * Checks the option `keep`.
 * @param {unknown} keep
 * @param {typeof LOG_LIMITS} limits
 * @returns {Kept}
 */
function parseKeep(keep = [], limits) {
  if (keep === 'all') return { prefixes: [''], histories: [] };
  if (!Array.isArray(keep))
    throw invalid('keep', "keep must be 'all', or an array of source prefixes and of { prefix, history }");
  const entries = keep.map((entry, i) => keepEntry(entry, `keep[${i}]`, limits));
  return {
    prefixes: entries.map(({ prefix }) => prefix),
    histories: entries.flatMap(({ prefix, history }) => (history ? prefix : [])),
  };
}

export { parseKeep };
