// @ts-check
import { partitionPoint } from '../collections.js';
import { copyState } from '../events/copies.js';
import { FIRST_DRAFT_ORDER, replaceInOrder } from '../events/own-event.js';
import { eventList, reduceEvents } from '../events/reducer.js';
import { isPureFor } from './purity.js';
/** @import { Own } from '../events/own-event.js' */
/** @import { Update } from '../replica/open-scope.js' */
/** @import { OpenState } from '../replica/open-state.js' */

/** The application's own state of one source: the log's events, then own events, reduced in order. */
class ReducerFold {
  #open;
  #source;
  /** @type {unknown} the state without own events */
  #base;
  /** The application may change what it gets, so a state that is shared and stored is followed on a copy. */
  #isCopy = false;
  /** @type {Own[]} */
  #own = [];
  /** @type {{count: number, state: unknown}[]} the states after the stored own events and after all, so that an append costs one step */
  #memos = [];
  isUpdating = false;
  /** Counts the changes of `state`. */
  revision = 0;

  /**
   * @param {OpenState} open
   * @param {string} source
   */
  constructor(open, source) {
    this.#open = open;
    this.#source = source;
    this.update({ replaced: [source] });
  }

  /** Whether the source has any event, in the log or here. */
  get exists() {
    return this.#own.length > 0 || this.#open.folds.has(this.#source);
  }

  /** @param {Update} update of this source */
  update({ events = [], replaced = [] }) {
    const isReplaced = replaced.length > 0;
    if (events.length === 0 && !isReplaced) return;
    const { reducer } = this.#open;
    const state = this.#open.stateOf(this.#source);
    // An object may have been changed in place.
    if (Object(state) !== state && Object.is(state, this.#base)) return;
    if (this.#isCopy && !isReplaced) this.#base = reduceEvents(reducer, this.#base, events);
    else this.#base = reducer.cacheAs === undefined ? state : copyState(state);
    this.#isCopy = !Object.is(this.#base, state);
    this.#memos = [];
    this.revision++;
  }

  get state() {
    for (const count of [partitionPoint(this.#own, ({ order }) => order < FIRST_DRAFT_ORDER), this.#own.length]) {
      const last = this.#memos.at(-1) ?? { count: 0, state: this.#base };
      if (count <= last.count) continue;
      const memo = { count, state: this.#reduceOwn(last.state, this.#own.slice(last.count, count)) };
      this.#memos = this.#own[count - 1].order < FIRST_DRAFT_ORDER ? [memo] : [...this.#memos.slice(0, 1), memo];
    }
    return this.#memos.length === 0 ? this.#base : this.#memos.at(-1)?.state;
  }

  /**
   * Own events are reduced many times, so a reducer that changes its argument would count them many times. It gets a copy.
   * @type {(state: unknown, own: Own[]) => unknown}
   */
  #reduceOwn(state, own) {
    const events = own.map(({ event }) => event);
    const { reducer, deps } = this.#open;
    const isPure = reducer.reduce === eventList.reduce || isPureFor(reducer, state, events);
    return reduceEvents(reducer, isPure ? state : copyState(state), events, deps.reporter.notify);
  }

  /** @type {(before: Own | undefined, after: Own | undefined) => void} */
  replaceOwn(before, after) {
    const index = replaceInOrder(this.#own, before, after);
    this.#memos = this.#memos.filter(({ count }) => count <= index);
    this.revision++;
  }

  takeChanged() {
    return undefined;
  }
}

export { ReducerFold };
