// @ts-check
import { isUnder } from '../events/scope.js';
import { coalesced, Listeners } from '../listeners.js';
import { Freshness } from '../replica/freshness.js';
import { KeyedFold } from './keyed-fold.js';
import { Overlay } from './overlay.js';
import { ReducedListFold } from './reduced-list-fold.js';
import { ReducerFold } from './reducer-fold.js';
/** @import { Own } from '../events/own-event.js' */
/** @import { Reducer } from '../events/reducer.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { Intents } from '../intents/intents.js' */
/** @import { Appends } from '../outbox/appends.js' */
/** @import { Outbox } from '../outbox/outbox.js' */
/** @import { OpenScope, Update } from '../replica/open-scope.js' */
/** @import { Replica } from '../replica/replica.js' */
/** @import { SyncTimes } from '../replica/sync-times.js' */
/** @import { Reporter } from '../tabs/reporter.js' */

/**
 * @typedef {object} ViewDeps
 * @property {Replica} replica
 * @property {SyncTimes} times
 * @property {Outbox} outbox
 * @property {Appends} appends
 * @property {Intents} intents
 * @property {Reporter} reporter
 * @property {{isOffline: boolean}} network
 * @property {string[]} keptPrefixes
 * @property {boolean} overlay whether own events show
 */

/** How long `ready` waits for the log, if the device has something to show but the log may have more. */
const READY_GRACE_MS = 2_000;

/** An open source or list: a part of the replica, with own events on top. */
class View {
  #deps;
  /** @type {OpenScope} */
  #open;
  /** `keep` syncs its state, so it does not wait for the network. */
  #isKept;
  /** @type {Map<Listeners, string>} what they were last told of */
  #told = new Map();
  #listeners = new Listeners();
  #immediateListeners = new Listeners();
  /** @type {Set<string> | undefined} since the last batched notification */
  #changed;
  /** @type {any} */
  #graceTimer;
  /** @type {(value?: unknown) => void} */
  #resolveReady = () => {};
  ready = new Promise((resolve) => (this.#resolveReady = resolve));
  isReady = false;
  isClosed = false;

  /**
   * @param {ViewDeps} deps
   * @param {Scope} scope
   * @param {Reducer} [reducer]
   */
  constructor(deps, scope, reducer) {
    this.#deps = deps;
    this.scope = scope;
    if (reducer) {
      const state = (this.#open = deps.replica.openState(scope, reducer, this.#update));
      /** @type {KeyedFold | ReducerFold | ReducedListFold} */
      this.fold = scope.isList ? new ReducedListFold(state) : new ReducerFold(state, scope.name);
      this.#isKept = state.isKept;
    } else {
      const rows = (this.#open = deps.replica.openRows(scope, this.#update));
      this.fold = new KeyedFold(rows, () => {
        this.#update({});
        deps.reporter.changed();
      });
      this.#isKept = isUnder(deps.keptPrefixes, scope.name);
    }
    this.freshness = new Freshness(this.#open, this.fold, deps.times);
    this.overlay = new Overlay(deps, this.#open, deps.overlay ? this.fold : undefined);
    for (const own of [deps.outbox.all, deps.appends.drafts]) this.overlay.addAll(own);
    this.#update({ sent: this.#open.sent });
  }

  /** @param {Update} update */
  #update = (update) => {
    const { sent, isVoid } = update;
    this.fold.update(update);
    if (isVoid) this.overlay.dropCommitted(isVoid);
    if (sent) this.overlay.addAll(sent);
    this.overlay.prune();
    if (sent || isVoid) this.intentsChanged();
    if (this.fold.isUpdating) this.#deps.reporter.changed();
    this.checkReady();
    if (this.isReady || this.#open.position >= 0 || this.#open.feed?.loaded) this.#notify();
  };

  intentsChanged() {
    if (this.#open.hasRead && this.overlay.updateIntents()) this.#notify();
  }

  checkReady() {
    if (this.isReady || !this.#open.hasRead || this.fold.isUpdating) return;
    const { wasStored, position, feed } = this.#open;
    const { network, keptPrefixes } = this.#deps;
    const hasState = wasStored || (position >= 0 && !this.overlay.isEmpty);
    if (hasState || feed?.error || this.#isKept || network.isOffline || this.freshness.current.caughtUp)
      this.#setReady();
    else if (position >= 0 || isUnder(keptPrefixes, this.scope.name))
      this.#graceTimer ??= setTimeout(() => this.#setReady(), READY_GRACE_MS);
  }

  #setReady() {
    clearTimeout(this.#graceTimer);
    this.isReady = true;
    this.overlay.updateIntents();
    this.#resolveReady();
    this.#notify();
  }

  /** @type {(id: unknown, own: Own | undefined) => void} */
  setOwn(id, own) {
    this.overlay.set(id, own);
    this.#notify();
  }

  /** @type {(listener: (change: any) => void, options?: {immediate?: boolean}) => () => void} */
  onChange(listener, { immediate = false } = {}) {
    return (immediate ? this.#immediateListeners : this.#listeners).add(listener);
  }

  notifyImmediately() {
    if (this.#immediateListeners.isEmpty || !this.#hasNewsFor(this.#immediateListeners)) return;
    const changed = this.#takeChanged();
    this.#immediateListeners.emit(this.#change(changed && new Set(changed)));
  }

  /**
   * `position` and `syncedAt` advance with any event of the log, so they are no news.
   * @param {Listeners} listeners
   */
  #hasNewsFor(listeners) {
    const { caughtUp, loaded, error, synced, confirmed } = this.freshness.current;
    const now = JSON.stringify([
      this.fold.revision,
      this.overlay.revision,
      this.isReady,
      caughtUp,
      loaded,
      error,
      synced,
      confirmed,
    ]);
    const isNews = now !== this.#told.get(listeners);
    this.#told.set(listeners, now);
    return isNews;
  }

  #takeChanged() {
    const changed = this.fold.takeChanged();
    if (this.#changed === undefined) this.#changed = changed;
    else changed?.forEach((key) => this.#changed?.add(key));
    return changed;
  }

  #notify = coalesced(() => {
    if (!this.isClosed && !this.fold.isUpdating) this.emit();
  });

  emit() {
    this.notifyImmediately();
    if (!this.#hasNewsFor(this.#listeners)) return;
    this.#takeChanged();
    const change = this.#change(this.#changed);
    this.#changed = undefined;
    this.#listeners.emit(change);
  }

  /** @param {Set<string> | undefined} changed */
  #change(changed) {
    const { current, syncedAt } = this.freshness;
    return { state: this.fold.state, pending: this.overlay.pending, changed, ...current, syncedAt };
  }

  close() {
    this.isClosed = true;
    this.freshness.close();
    clearTimeout(this.#graceTimer);
    this.#resolveReady();
    this.#deps.replica.close(this.#open, this.#update);
  }
}

export { View };
