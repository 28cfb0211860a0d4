// @ts-check
import { refusesSource } from '../errors.js';
/** @import { Scope } from '../events/scope.js' */
/** @import { Feed } from '../replica/open-scope.js' */
/** @import { RowSink } from './row-sink.js' */

/**
 * One grant, share or prefix under `keep`: its rows, and perhaps its history. It feeds the views under it.
 * @implements {Feed}
 */
class KeptScope {
  /** @type {RowSink | undefined} unless the leading tab syncs it for this one */
  sink;
  /** The leading tab has been idle since it began to sync this. */
  hasSynced = false;
  /** The position of its last event in the stream, which the leading tab may have yet to store. */
  streamedTo = 0;

  /**
   * @param {Scope} scope
   * @param {boolean} keepsHistory
   */
  constructor(scope, keepsHistory) {
    this.scope = scope;
    this.keepsHistory = keepsHistory;
    this.id = scope.id;
  }

  get isSyncedHere() {
    return this.sink !== undefined && !this.sink.error && !refusesSource(this.error);
  }

  get caughtUp() {
    const phase = this.sink?.subscription.phase ?? 'resumed';
    return phase === 'resumed' ? this.hasSynced : phase === 'current';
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

export { KeptScope };
