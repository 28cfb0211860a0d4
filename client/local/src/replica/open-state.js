// @ts-check
import { copyState } from '../events/copies.js';
import { ownEntry, ownRow } from '../events/own-event.js';
import { isOwnType, NOTICE } from '../events/own-types.js';
import { reduceEvents } from '../events/reducer.js';
import { NOT_LOADED } from '../store/coverage.js';
import { KeptStates } from '../store/kept-states.js';
import { UNCACHED } from '../store/stored-reducers.js';
import { OpenScope } from './open-scope.js';
/** @import { KeptReducer, Reducer } from '../events/reducer.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { Reduced } from '../store/stored-reducers.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { ScopeDeps } from './open-scope.js' */

/** A reducer's state of the log's events in one source. All views with the same reducer and `cacheAs` share it. */
class OpenState extends OpenScope {
  #position = NOT_LOADED;
  /** @type {number | null} of the oldest event in the state */
  firstVersion = null;
  /** @type {Scope[]} its scope if it shows the log's events, even of a former log */
  loadedScopes = [];
  /** The state includes an event that is gone. It shows until it is replaced, but is never stored again. */
  isStale = false;
  /** It is kept, but has started from what a view stored earlier, which may include expired events. */
  isOfView = false;
  /** @type {{events: any[] | undefined} | undefined} all events in the state, while they are few */
  history;

  /**
   * @param {ScopeDeps} deps
   * @param {Scope} scope
   * @param {Reducer} reducer
   * @param {KeptReducer} [kept] the entry of `keep` that holds this state
   */
  constructor(deps, scope, reducer, kept) {
    super(deps, scope);
    this.kept = kept;
    this.reducer = kept ?? reducer;
    /** @type {unknown} */
    this.state = this.initial;
  }

  /** A copy, in case the reducer changes its argument. */
  get initial() {
    return copyState(this.reducer.initial);
  }

  positionOf() {
    return this.#position;
  }

  /** @type {(state: unknown, events: any[]) => unknown} */
  reduce(state, events) {
    return reduceEvents(this.reducer, state, events, this.deps.reporter.notify);
  }

  /**
   * Starts from the history of another reducer of this scope, if one has it.
   * @param {OpenState[]} others
   */
  replay(others) {
    const other = others.find(
      ({ history, isStale, position }) => history?.events && !isStale && position > this.position,
    );
    const events = other?.history?.events?.filter(({ position }) => position <= other.position);
    if (other === undefined || events === undefined) return false;
    this.feed = other.feed;
    this.wasStored = true;
    this.install({
      position: other.position,
      state: this.reduce(this.initial, events),
      firstVersion: other.firstVersion,
    });
    if (!this.kept) this.history = other.history;
    return true;
  }

  /** @type {OpenScope['read']} */
  async read(scope) {
    const { store, outbox } = this.deps;
    const { cacheAs = UNCACHED } = this.reducer;
    const stored = await (this.kept
      ? new KeptStates(store, this.kept).read(scope)
      : store.reducers.read(scope, cacheAs));
    const sent = [
      ...stored.sent.map((entry) => ownEntry(outbox, entry)),
      ...(stored.position < 0 ? await this.#ownInRows() : []),
    ];
    const install = () => {
      this.isOfView = 'isOfView' in stored && stored.isOfView;
      if (!this.hasRead) this.wasStored = stored.position >= 0;
      // A kept state that was reduced again may be at any position.
      const isReplaced =
        this.kept &&
        stored.position >= 0 &&
        Number(this.firstVersion) > 0 &&
        (stored.firstVersion ?? Infinity) > Number(this.firstVersion);
      if (stored.position > this.#position || isReplaced) this.install(stored);
    };
    return { logIdentity: stored.logIdentity, sent, install };
  }

  /** For a reducer that was first opened after these events were sent. */
  async #ownInRows() {
    const { store, outbox } = this.deps;
    const { rows, sent } = await store.replica.read(this.scope);
    const own = rows.filter(({ clientId, clientSeq }) => clientId === outbox.clientId && clientSeq);
    return [...own.map((row) => ownRow(outbox, row)), ...sent.map((entry) => ownEntry(outbox, entry))];
  }

  /** @param {Reduced} reduced */
  install({ position, state, firstVersion = null }) {
    this.#position = position;
    this.state = state;
    this.firstVersion = firstVersion;
    this.loadedScopes = position >= 0 ? [this.scope] : [];
    this.isStale = false;
    this.history = undefined;
    this.notify({ isReplaced: true });
    this.applyDeferred();
  }

  /** @param {Change} change */
  advance({ to, events: all }) {
    const news = all.filter(({ position }) => position > this.#position);
    this.isStale ||= news.some(({ type }) => type === NOTICE);
    if (this.isStale) return;
    const events = news.filter((event) => !isOwnType(event));
    this.state = this.reduce(this.state, events);
    this.firstVersion ??= events[0]?.version ?? null;
    this.#position = to;
    this.notify({ events });
  }

  /** The log has been replaced. */
  rebase() {
    this.#position = NOT_LOADED;
    this.invalidate({ isVoid: () => true });
  }

  withdraw() {
    this.rebase();
    this.install({ position: NOT_LOADED, state: this.initial });
  }
}

export { OpenState };
