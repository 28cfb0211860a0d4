// @ts-check
import { plainError } from '../errors.js';
import { copyState } from '../events/copies.js';
import { ownEntry, ownRow } from '../events/own-event.js';
import { isOwnType, NOTICE } from '../events/own-types.js';
import { codeHashOf, reduceEvents } from '../events/reducer.js';
import { NOT_LOADED } from '../store/coverage.js';
import { UNCACHED } from '../store/stored-reducers.js';
import { OpenScope } from './open-scope.js';
/** @import { VarveError } from '../errors.js' */
/** @import { Expired, LogEvent } from '../events/own-types.js' */
/** @import { Reducer } from '../events/reducer.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { Reduced } from '../store/stored-reducers.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { ErrorInfo, SeenEvent } from '../varve-local.js' */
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
  /** @type {{events: LogEvent[] | undefined} | undefined} all events in the state, while they are few */
  history;

  /**
   * @param {ScopeDeps} deps
   * @param {Scope} scope
   * @param {Reducer} reducer
   * @param {boolean} isKept whether `keep` has the source's history
   */
  constructor(deps, scope, reducer, isKept) {
    super(deps, scope);
    this.isKept = isKept;
    this.reducer = reducer;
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

  get isBehind() {
    return super.isBehind || this.isStale;
  }

  /**
   * @param {unknown} state
   * @param {SeenEvent[]} events
   * @param {{error?: ErrorInfo | undefined}} [outcome] gets the first error
   */
  reduce(state, events, outcome = {}) {
    return reduceEvents(this.reducer, state, events, (/** @type {VarveError} */ error) => {
      outcome.error ??= plainError(error);
      this.deps.reporter.notify(error);
    });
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
    /** @type {Reduced} */
    const reduced = { position: other.position, firstVersion: other.firstVersion };
    reduced.state = this.reduce(this.initial, events, reduced);
    this.install(reduced);
    this.history = other.history;
    return true;
  }

  /** @type {OpenScope['read']} */
  async read(scope) {
    const { store, outbox, reporter } = this.deps;
    const { cacheAs = UNCACHED } = this.reducer;
    const stored =
      (this.isKept && (await store.histories.reduce({ scope, reducer: this.reducer, onError: reporter.notify }))) ||
      (await store.reducers.read(scope, cacheAs));
    if (this.isKept && stored.codeHash !== undefined && stored.codeHash !== codeHashOf(this.reducer))
      stored.position = NOT_LOADED;
    const sent = [
      ...stored.sent.map((entry) => ownEntry(outbox, entry)),
      ...(stored.position < 0 ? await this.#ownInRows() : []),
    ];
    const install = () => {
      if (!this.hasRead) this.wasStored = stored.position >= 0;
      // After an expiry, the store's state may be at any position.
      const hasLostOldest =
        this.firstVersion !== null && (!stored.firstVersion || stored.firstVersion > this.firstVersion);
      const before = this.#position;
      if (stored.position <= before && !(this.isKept && stored.position >= 0 && hasLostOldest)) return;
      this.install(stored);
      this.reread(scope, before);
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
  install({ position, state, firstVersion = null, error }) {
    this.error = error;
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
    if (this.isStale) return void (this.isKept && this.reread(this.scope, to));
    const events = news.filter((event) => !isOwnType(event));
    this.state = this.reduce(this.state, events, this);
    this.firstVersion ??= events[0]?.version ?? null;
    this.#position = to;
    this.notify({ events });
  }

  /** @param {Expired[]} expired which have left the store */
  dropExpired(expired) {
    const { scope, firstVersion } = this;
    if (!firstVersion || !expired.some((gone) => gone.source === scope.name && gone.upToVersion >= firstVersion))
      return;
    this.isStale = true;
    this.reread();
  }

  /** The log has been replaced. */
  rebase() {
    this.#position = NOT_LOADED;
    this.invalidate({ isVoid: () => true });
    // Own events that are sent again would count twice.
    if (this.isKept) this.#empty();
  }

  withdraw() {
    this.rebase();
    if (!this.isKept) this.#empty();
  }

  #empty() {
    this.install({ position: NOT_LOADED, state: this.initial });
  }
}

export { OpenState };
