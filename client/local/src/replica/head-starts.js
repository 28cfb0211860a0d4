// @ts-check
import { plainError } from '../errors.js';
import { copyState } from '../events/copies.js';
import { HEAD_START_EVENTS } from '../store/history-folds.js';
import { unstorable } from '../store/stored-reducers.js';
/** @import { Reduced } from '../store/stored-reducers.js' */
/** @import { OpenState } from './open-state.js' */

const STATES_AT_ONCE = 100;

/** Caches the confirmed states of a reducer over a kept history, so that its next start has something to show. */
class HeadStarts {
  #open;
  /** @type {Set<string>} */
  #unsaved = new Set();
  /** One was shown, so it must be replaced however short its source is. */
  wasUsed = false;

  /** @param {OpenState} open */
  constructor(open) {
    this.#open = open;
  }

  /**
   * @param {string[]} sources whose states have changed
   * @param {boolean} isFolded whether they come from the store, instead of from new events
   */
  changed(sources, isFolded) {
    const open = this.#open;
    for (const source of sources) {
      const isWorthIt = open.scope.isList || this.wasUsed || Number(open.folds.get(source)?.count) >= HEAD_START_EVENTS;
      if ((!isFolded || this.#isStorable(source)) && isWorthIt) this.#unsaved.add(source);
    }
    if (this.#unsaved.size > 0) open.deps.writes.replace(open, (logIdentity) => this.#save(logIdentity), isFolded);
  }

  /** @param {string} source */
  #isStorable(source) {
    const open = this.#open;
    const { store, reporter } = open.deps;
    const error = unstorable(store, String(open.reducer.cacheAs), open.stateOf(source), true);
    if (error && !open.error) {
      open.error = plainError(error);
      reporter.notify(error);
      open.notify();
    }
    return !error;
  }

  /** @param {string | null} logIdentity */
  async #save(logIdentity) {
    const open = this.#open;
    for (const sources = [...this.#unsaved]; sources.length > 0 && !open.isStale;) {
      /** @type {[string, Reduced][]} */
      const states = [];
      for (const source of sources.splice(0, STATES_AT_ONCE)) {
        const [fold, position] = [open.folds.get(source), open.positionAt({ source })];
        this.#unsaved.delete(source);
        if (fold && this.#isStorable(source))
          states.push([source, { ...fold, position, state: copyState(fold.state) }]);
      }
      await open.deps.store.histories.save(logIdentity, open.scope, open.reducer, states);
    }
  }
}

export { HeadStarts };
