// @ts-check
import { getOrCreate, groupBy } from '../collections.js';
import { KeyOrderedMap } from './key-ordered-map.js';
import { ReducerFold } from './reducer-fold.js';
/** @import { Own } from '../events/own-event.js' */
/** @import { Update } from '../replica/open-scope.js' */
/** @import { OpenState } from '../replica/open-state.js' */

/** The state of a list with a reducer: that of each source that has events. */
class ReducedListFold {
  #open;
  /** @type {Map<string, ReducerFold>} */
  #folds = new Map();
  /** @type {KeyOrderedMap<unknown>} */
  #state = new KeyOrderedMap();
  /** @type {Set<string>} not yet in the state, because own events are reduced only when it is read */
  #outdated = new Set();
  /** @type {Set<string>} */
  #changed = new Set();
  isUpdating = false;
  /** Counts the changes of `state`. */
  revision = 0;

  /** @param {OpenState} open */
  constructor(open) {
    this.#open = open;
    this.update({ replaced: [...open.folds.keys()] });
  }

  /** @param {Update} update */
  update({ events = [], replaced = [] }) {
    // A new fold starts from the open state, which has the update already.
    for (const source of replaced) this.#change(source, (fold, isNew) => isNew || fold.update({ replaced }));
    for (const [source, ofSource] of groupBy(events, (event) => event.source))
      this.#change(source, (fold, isNew) => isNew || fold.update({ events: ofSource }));
  }

  /** @type {(before: Own | undefined, after: Own | undefined) => void} */
  replaceOwn(before, after) {
    this.#change(/** @type {Own} */ (before ?? after).event.source, (fold) => fold.replaceOwn(before, after));
  }

  /** @type {(source: string, change: (fold: ReducerFold, isNew: boolean) => unknown) => void} */
  #change(source, change) {
    const revision = this.#folds.get(source)?.revision;
    const fold = getOrCreate(this.#folds, source, () => new ReducerFold(this.#open, source));
    change(fold, revision === undefined);
    if (!fold.exists) this.#folds.delete(source);
    else if (fold.revision === revision) return;
    this.#outdated.add(source);
    this.#changed.add(source);
    this.revision++;
  }

  get state() {
    for (const source of this.#outdated) {
      const fold = this.#folds.get(source);
      if (fold) this.#state.set(source, fold.state);
      else this.#state.delete(source);
    }
    this.#outdated.clear();
    return this.#state;
  }

  takeChanged() {
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }
}

export { ReducedListFold };
