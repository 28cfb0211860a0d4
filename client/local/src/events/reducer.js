// @ts-check
import { VarveError } from '../errors.js';
import { copyEvent } from './copies.js';
/** @import { SeenEvent } from '../varve-local.js' */

/**
 * @typedef {object} Reducer
 * @property {(state: any, event: SeenEvent) => unknown} reduce
 * @property {unknown} initial
 * @property {string} [cacheAs]
 * @property {boolean} [holdsEvents] false if its state needs no expiry checks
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

/**
 * A hash of the reducer's source text. Over a kept history, a state is continued only by the code that has made it.
 * @param {Reducer} reducer
 */
const codeHashOf = ({ reduce }) =>
  [...String(reduce)].reduce((hash, character) => (Math.imul(hash, 31) + character.charCodeAt(0)) | 0, 0);

export { reduceEvents, codeHashOf };
