// @ts-check
import { coalesced, Listeners } from '../listeners.js';
import { Coverage, NOT_LOADED } from '../store/coverage.js';
import { isUnder } from '../events/scope.js';
import { Subscription } from '../sync/subscription.js';
import { TaskQueue } from '../task-queue.js';
import { KeyedSink } from './keyed-sink.js';
import { Overlay } from './overlay.js';
/** @import { Client } from '../client.js' */
/** @import { Own } from '../events/own-event.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { ReducerSink } from './reducer-sink.js' */

/**
 * @typedef {object} StoredState what a view starts from
 * @property {string | null} logIdentity
 * @property {number} position negative unless the whole scope is complete
 * @property {Coverage} [coverage] parts of the scope may be further
 * @property {Own[]} sent committed own events that it lacks
 * @property {boolean} [isDoubtful] it is empty, and only a list says so
 * @property {() => unknown} install puts it into the fold
 */

/** How long `ready` waits for the log, if the device has something to show but the log may have more. */
const READY_GRACE_MS = 2_000;

/** An open source or list: the stored state at once, then what its subscription delivers, with own events on top. */
class View {
  #client;
  #listeners = new Listeners();
  #immediateListeners = new Listeners();
  /** @type {Set<string> | undefined} since the last batched notification */
  #changed;
  #installs = new TaskQueue();
  #invalidations = 0;
  #following = 0;
  #hasStarted = false;
  #isDoubtful = false;
  /** @type {any} */
  #graceTimer;
  /** @type {((value?: unknown) => void) | undefined} */
  #resolveReady;
  ready = new Promise((resolve) => (this.#resolveReady = resolve));
  /** Of the state that is shown, also while the subscription loads another. */
  shownAt = NOT_LOADED;
  /** Where parts of the scope are ahead of that. */
  coverage = new Coverage();
  /** Like `isLoaded`, but also if the state is of a former log. */
  hasLogState = false;
  /** The fold is between two states. */
  isInstalling = false;

  /**
   * @param {Client} client
   * @param {Scope} scope
   * @param {(view: View) => KeyedSink | ReducerSink} createSink
   */
  constructor(client, scope, createSink) {
    this.#client = client;
    this.scope = scope;
    /** @type {KeyedSink | ReducerSink} */
    this.sink = createSink(this);
    /** @type {Overlay} */
    this.overlay = new Overlay(client, scope, this.sink.fold, (event) => this.positionOf(event));
    for (const own of [client.outbox.all, client.appends.drafts]) this.overlay.addAll(own);
    /** @type {Subscription} */
    this.subscription = new Subscription(client, this.sink);
    this.subscription.setPassive(client.keep.spans(scope));
    this.reread();
  }

  /** @returns {boolean} */
  get caughtUp() {
    return this.subscription.isPassive ? this.#client.sync.state.idle && this.#hasStarted && this.#following === 0 : this.subscription.caughtUp;
  }

  get isLoaded() {
    return this.shownAt >= 0;
  }

  /** @param {{source: string, key?: string}} event */
  positionOf(event) {
    return this.coverage.head > this.shownAt ? Math.max(this.shownAt, this.coverage.at(event)) : this.shownAt;
  }

  /** Continues from the stored state, unless that is older than what is shown. */
  async reread() {
    const { connection, status, outbox } = this.#client;
    const resume = this.subscription.pause();
    await this.#installs.run(async () => {
      if (this.subscription.isClosed) return;
      const invalidations = this.#invalidations;
      const stored = await this.sink.read(this.#hasStarted);
      if (invalidations !== this.#invalidations || (stored.position >= 0 && stored.logIdentity !== connection.logIdentity)) return;
      if (Math.max(stored.position, NOT_LOADED) >= this.shownAt) await this.#install(stored);
      if (this.#hasStarted) this.overlay.addAll(outbox.all);
      this.overlay.addAll(stored.sent);
    }).catch((error) => status.storeFailed(error));
    this.#hasStarted = true;
    resume(this.shownAt, this.isLoaded ? 0 : this.coverage.head);
    this.changed();
  }

  /**
   * Shows what another view or a kept prefix has stored, while the subscription is not live.
   * @type {(scope: Scope, change: {from?: number, to: number, events?: any[]}) => Promise<void>}
   */
  async follow(scope, change) {
    const { sink, subscription } = this;
    const part = subscription.isLive ? undefined : this.scope.intersect(scope);
    if (part === undefined || !(sink instanceof KeyedSink)) return;
    if (!this.isLoaded && part.id === this.scope.id) return this.#installs.hasWaiting ? undefined : this.reread();
    // Its own snapshot may be older, and would undo this.
    if (subscription.isLoading) return;
    const invalidations = this.#invalidations;
    const isNews = change.events?.length !== 0;
    if (isNews) this.#following++;
    await this.#installs.run(() => sink.follow(part, change, () => invalidations === this.#invalidations)).catch((error) => this.#client.status.storeFailed(error));
    if (isNews) this.#following--;
    if ((isNews && this.#following === 0) || sink.fold.hasChanged) this.changed();
  }

  /**
   * Shows what the subscription has loaded.
   * @type {(position: number, isCurrent: () => boolean, install: () => unknown) => Promise<unknown>}
   */
  loaded(position, isCurrent, install) {
    return this.#installs.run(async () => isCurrent() && this.#install({ position, install }));
  }

  /** @param {Omit<StoredState, 'sent' | 'logIdentity'>} state */
  async #install({ position, coverage = new Coverage(), isDoubtful = false, install }) {
    const invalidations = this.#invalidations;
    this.isInstalling = true;
    // Without a pause if possible: until the overlay is pruned, a reducer counts own events twice.
    const installing = install();
    if (installing) await installing;
    this.isInstalling = false;
    this.hasLogState = position >= 0;
    if (invalidations !== this.#invalidations) return;
    this.shownAt = Math.max(position, NOT_LOADED);
    this.coverage = coverage;
    this.#isDoubtful = isDoubtful;
    this.overlay.prune();
  }

  /** @param {number} position that the fold has reached */
  advance(position) {
    this.shownAt = position;
    this.overlay.prune();
  }

  /** The state is of another log, or was withdrawn. It shows until it is replaced, but is never stored again. */
  invalidate() {
    this.#invalidations++;
    this.shownAt = NOT_LOADED;
    this.coverage = new Coverage();
    this.overlay.dropCommitted();
    this.#client.replica.cancel(this.sink);
  }

  /** Empties and closes the view, because its user has left. */
  clear() {
    this.invalidate();
    this.overlay.clear();
    this.sink.clear();
    this.close();
    this.#emit();
  }

  intentsChanged() {
    if (this.#hasStarted && this.overlay.updateIntents()) this.changed();
  }

  checkReady() {
    const { status, keep } = this.#client;
    const resolve = this.#resolveReady;
    if (resolve === undefined || !this.#hasStarted || this.isInstalling) return;
    const { caughtUp, error } = this.subscription;
    const isKept = isUnder(keep.prefixes, this.scope.name);
    if ((this.isLoaded && !this.#isDoubtful) || caughtUp || error || (isKept && this.sink instanceof KeyedSink) || status.isOffline) {
      clearTimeout(this.#graceTimer);
      this.#resolveReady = undefined;
      resolve();
      this.#notify();
    } else if (this.isLoaded || isKept) this.#graceTimer ??= setTimeout(resolve, READY_GRACE_MS);
  }

  changed() {
    this.checkReady();
    if (this.#resolveReady === undefined || this.isLoaded || this.subscription.loaded > 0) this.#notify();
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
    const changed = this.sink.fold.takeChanged();
    if (!this.#immediateListeners.isEmpty) this.#immediateListeners.emit(this.#change(changed && new Set(changed)));
    if (this.#changed === undefined) this.#changed = changed;
    else changed?.forEach((key) => this.#changed?.add(key));
  }

  #notify = coalesced(() => {
    if (!this.subscription.isClosed && !this.isInstalling) this.#emit();
  });

  #emit() {
    this.notifyImmediately();
    const change = this.#change(this.#changed);
    this.#changed = undefined;
    this.#listeners.emit(change);
  }

  /** @param {Set<string> | undefined} changed */
  #change(changed) {
    const { caughtUp, subscription: { position, loaded, error } } = this;
    return { state: this.sink.fold.state, pending: this.overlay.pending, position: Math.max(position, 0), caughtUp, changed, loaded, error };
  }

  close() {
    if (this.subscription.isClosed) return;
    clearTimeout(this.#graceTimer);
    this.subscription.close();
    this.#resolveReady?.();
    this.#client.views.closed(this);
    this.#client.replica.flush((writer) => writer === this.sink);
  }
}

export { View };
