// @ts-check
import { getOrCreate, groupBy } from '../collections.js';
import { plainError, VarveError } from '../errors.js';
import { copyEvent, copyState } from './copies.js';
/** @import { ErrorInfo, SeenEvent } from '../varve-local.js' */
/** @import { LogEvent } from './own-types.js' */

/**
 * @typedef {object} Reducer
 * @property {(state: any, event: SeenEvent) => unknown} reduce
 * @property {unknown} initial
 * @property {string} [cacheAs]
 * @property {boolean} [holdsEvents] false if its state needs no expiry checks
 *
 * @typedef {object} Folded a reducer's state of one source
 * @property {unknown} [state]
 * @property {number | null} [firstVersion] of its oldest event
 * @property {number | undefined} [count] of its events; absent if a release before 0.9 has begun it
 * @property {ErrorInfo | undefined} [error] why it lacks an event
 * @property {number} [cachedAt] its position, in a list that has none yet
 *
 * @typedef {Map<string, Folded>} Folds by source
 */

/** The reducer whose state is a source's events, oldest first. */
export const eventList = Object.freeze({
  reduce: (/** @type {unknown[]} */ events, /** @type {unknown} */ event) => [...events, event],
  initial: Object.freeze([]),
});

/**
 * Skips an event on which the reducer throws: alike on every client, because it is pure.
 * @type {(reducer: Reducer, state: unknown, events: SeenEvent[], onError?: (error: VarveError) => void) => unknown}
 */
const reduceEvents = ({ reduce }, state, events, onError) => {
  // One copy of the list, instead of one for each event.
  if (reduce === eventList.reduce && events.length > 0) return [state, events.map(copyEvent)].flat();
  return events.reduce((before, event) => {
    try {
      return reduce(before, copyEvent(event));
    } catch (/** @type {any} */ cause) {
      // A draft is reduced again once it is stored.
      if (event.pending && event.clientSeq === undefined) return before;
      const where = event.position === undefined ? `own event ${event.clientSeq}` : `the event at ${event.position}`;
      onError?.(
        new VarveError('REDUCE_FAILED', `reduce failed on ${where}, which is left out: ${cause?.message ?? cause}`, {
          cause,
        }),
      );
      return before;
    }
  }, state);
};

/** @type {(reducer: Reducer, folds: Folds, events: LogEvent[], onError: (error: VarveError) => void) => void} */
const foldEvents = (reducer, folds, events, onError) => {
  for (const [source, ofSource] of groupBy(events, (event) => event.source)) {
    const fold = getOrCreate(folds, source, () => ({ state: copyState(reducer.initial), count: 0 }));
    fold.state = reduceEvents(reducer, fold.state, ofSource, (error) => {
      fold.error ??= plainError(error);
      onError(error);
    });
    fold.firstVersion ??= ofSource[0].version;
    if (fold.count !== undefined) fold.count += ofSource.length;
  }
};

/**
 * A hash of the reducer's source text. It does not identify a reducer, and only keeps code that has visibly changed from
 * being shown a cached state of another shape.
 * @param {Reducer} reducer
 */
const codeHashOf = ({ reduce }) =>
  [...String(reduce)].reduce((hash, character) => (Math.imul(hash, 31) + character.charCodeAt(0)) | 0, 0);

export { reduceEvents, foldEvents, codeHashOf };
