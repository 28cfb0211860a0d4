// @ts-check
import { refusesSource } from '../errors.js';
/** @import { KeptReducer } from '../events/reducer.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { Feed } from '../replica/open-scope.js' */
/** @import { KeptStateSink } from './kept-state-sink.js' */
/** @import { RowSink } from './row-sink.js' */

/** @type {(scopeId: string, cacheAs?: string) => string} */
const keptId = (scopeId, cacheAs) => (cacheAs === undefined ? scopeId : `${scopeId}\0${cacheAs}`);

/**
 * One grant, share or prefix under `keep`: its rows, or the states of one reducer. It feeds the views under it.
 * @implements {Feed}
 */
class KeptScope {
  /** @type {RowSink | KeptStateSink | undefined} unless the leading tab syncs it for this one */
  sink;
  /** The leading tab has been idle since it began to sync this. */
  hasSynced = false;

  /**
   * @param {Scope} scope
   * @param {KeptReducer} [reducer]
   */
  constructor(scope, reducer) {
    this.scope = scope;
    this.reducer = reducer;
    this.id = keptId(scope.id, reducer?.cacheAs);
  }

  get isSyncedHere() {
    return this.sink !== undefined && !this.sink.isStalled && !refusesSource(this.error);
  }

  get caughtUp() {
    const subscription = this.sink?.subscription;
    return subscription && !subscription.isViaStream ? subscription.caughtUp : this.hasSynced;
  }

  get loaded() {
    return this.sink?.subscription.loaded ?? 0;
  }

  get error() {
    return this.sink?.subscription.error;
  }

  close() {
    this.sink?.close();
    this.sink = undefined;
  }
}

export { keptId, KeptScope };
