// @ts-check
import { NOT_LOADED } from '../store/coverage.js';
/** @import { OpenScope } from './open-scope.js' */
/** @import { SyncTimes } from './sync-times.js' */

/**
 * Up to where a scope has all events that the user may read; negative if it has never been synced as a whole.
 * @param {OpenScope} open
 */
const syncedTo = (open) => Math.min(...(open.feed?.parts ?? [open.scope]).map((part) => open.positionOf(part)));

/**
 * Whether a scope is synced, its feed has reached the head, and it has in memory all that the device has.
 * @param {OpenScope} open
 */
const isCaughtUp = (open) => open.feed?.caughtUp === true && !open.isBehind && syncedTo(open) >= 0;

/** Decides what one view says about its state: whether it has ever been complete, when, and whether it is current. */
class Freshness {
  #open;
  #fold;
  #times;
  #position = 0;
  #syncedTo = NOT_LOADED;
  #isClosed = false;

  /**
   * @param {OpenScope} open
   * @param {{isUpdating: boolean}} fold while it is updating, it still shows the state before
   * @param {SyncTimes} times
   */
  constructor(open, fold, times) {
    this.#open = open;
    this.#fold = fold;
    this.#times = times;
  }

  /** Keeps what it says now, because the view keeps its state. */
  close() {
    this.#follow();
    this.#isClosed = true;
  }

  #follow() {
    if (this.#isClosed) return;
    const reached = syncedTo(this.#open);
    if (this.#fold.isUpdating && reached >= 0) return;
    [this.#position, this.#syncedTo] = [Math.max(this.#open.position, 0), reached];
  }

  get current() {
    const { feed, error } = this.#open;
    const { isUpdating } = this.#fold;
    this.#follow();
    return {
      position: this.#position,
      synced: this.#syncedTo >= 0,
      confirmed: this.#syncedTo >= 0 && !this.#open.isStale,
      caughtUp: !isUpdating && isCaughtUp(this.#open),
      loaded: feed?.loaded ?? 0,
      error: error ?? feed?.error,
    };
  }

  get syncedAt() {
    return this.current.synced ? this.#times.of(this.#syncedTo) : undefined;
  }
}

export { syncedTo, isCaughtUp, Freshness };
