// @ts-check
import { partitionPoint } from '../collections.js';
import { VarveError } from '../errors.js';
import { FIRST_DRAFT_ORDER, replaceInOrder } from '../events/own-event.js';
/** @import { Own } from '../events/own-event.js' */

/** The application's own state: the log's events, then own events, reduced in order. */
class ReducerFold {
  #reduce;
  #onError;
  #base;
  /** @type {Own[]} */
  #own = [];
  /** @type {{count: number, state: unknown}[]} the states after the stored own events and after all, so that an append costs one step */
  #memos = [];

  /**
   * @param {(state: any, event: any) => unknown} reduce
   * @param {unknown} initial
   * @param {(error: VarveError) => void} onError
   */
  constructor(reduce, initial, onError) {
    this.#reduce = reduce;
    this.#base = initial;
    this.#onError = onError;
  }

  /** The state without own events. */
  get base() {
    return this.#base;
  }

  set base(state) {
    this.#base = state;
    this.#memos = [];
  }

  get state() {
    for (const count of [partitionPoint(this.#own, ({ order }) => order < FIRST_DRAFT_ORDER), this.#own.length]) {
      const last = this.#memos.at(-1) ?? { count: 0, state: this.#base };
      if (count <= last.count) continue;
      const memo = { count, state: this.reduce(last.state, this.#own.slice(last.count, count).map(({ event }) => event)) };
      this.#memos = this.#own[count - 1].order < FIRST_DRAFT_ORDER ? [memo] : [...this.#memos.slice(0, 1), memo];
    }
    return this.#memos.length === 0 ? this.#base : this.#memos.at(-1)?.state;
  }

  /** @type {(before: Own | undefined, after: Own | undefined) => void} */
  replaceOwn(before, after) {
    const index = replaceInOrder(this.#own, before, after);
    this.#memos = this.#memos.filter(({ count }) => count <= index);
  }

  takeChanged() {
    return undefined;
  }

  /**
   * Skips an event on which the reducer throws: alike on every client, because it is pure.
   * @type {(state: unknown, events: any[]) => unknown}
   */
  reduce(state, events) {
    return events.reduce((before, event) => {
      try {
        return this.#reduce(before, event);
      } catch (/** @type {any} */ cause) {
        // A draft is reduced again once it is stored.
        if (event.pending && event.clientSeq === undefined) return before;
        const where = event.position === undefined ? `own event ${event.clientSeq}` : `the event at ${event.position}`;
        this.#onError(new VarveError('REDUCE_FAILED', `reduce failed on ${where}, which is left out: ${cause?.message ?? cause}`, { cause }));
        return before;
      }
    }, state);
  }
}

export { ReducerFold };
