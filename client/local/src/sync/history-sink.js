// @ts-check
import { plainError } from '../errors.js';
import { isOwnType, NOTICE } from '../events/own-types.js';
import { codeHashOf } from '../events/reducer.js';
import { NOT_LOADED } from '../store/coverage.js';
/** @import { Expired, LogEvent } from '../events/own-types.js' */
/** @import { Folds } from '../events/reducer.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { OpenState } from '../replica/open-state.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { Load, Sink } from './subscription.js' */
/** @import { SinkDeps } from './subscriptions.js' */

/** Up to this size, a source's events stay in memory for further reducers without `cacheAs`. */
const MAX_HISTORY_CHARACTERS = 1024 * 1024;

class ShortHistory {
  /** @type {LogEvent[] | undefined} */
  events = [];
  #characters = 0;

  /** @param {LogEvent[]} events */
  add(events) {
    if (this.events === undefined || events.length === 0) return;
    this.#characters += JSON.stringify(events).length;
    if (this.#characters > MAX_HISTORY_CHARACTERS) this.events = undefined;
    for (const event of events) this.events?.push(event);
  }
}

/**
 * Feeds the open reducers of one scope with all its events, and stores the states of a source that have a name.
 * @implements {Sink}
 */
class HistorySink {
  #deps;
  /** @type {OpenState[]} */
  #states = [];
  /** @type {ShortHistory | undefined} */
  #history;
  needsHistory = true;

  /**
   * @param {SinkDeps} deps
   * @param {Scope} scope
   */
  constructor(deps, scope) {
    this.#deps = deps;
    this.scope = scope;
    this.subscription = deps.subscriptions.subscribe(this);
  }

  /**
   * Goes back as far as these states need.
   * @param {OpenState[]} states
   */
  feed(states = this.#states) {
    const { subscription } = this;
    const isPaused = subscription.phase === 'paused';
    const closed = new Set(this.#states);
    for (const state of (this.#states = states)) closed.delete(state);
    if (closed.size > 0) this.#deps.writes.flush(({ scope }) => scope.id === this.scope.id);
    // States that open together start together, and those that miss a load are looked at after it.
    if (states.some(({ hasRead }) => !hasRead) || (!isPaused && subscription.position < 0)) return;
    const behind = states.filter((state) => isPaused || state.isStale || state.position < subscription.position);
    const lacking = behind.filter((state) => isPaused || !state.replay(states));
    for (const state of behind) if (state.history) this.#save(state, true);
    if (lacking.length === 0) return;
    const positions = lacking.map(({ isStale, position }) => (isStale ? NOT_LOADED : position));
    this.#forgetHistory();
    subscription.pause()(Math.min(...positions), Math.max(subscription.position, ...positions));
  }

  #forgetHistory() {
    if (this.#history) this.#history.events = undefined;
  }

  rebase() {
    this.#forgetHistory();
  }

  invalidate() {
    const { writes, store } = this.#deps;
    const position = Math.max(...this.#states.map((state) => state.position));
    for (const state of this.#states) state.isStale = true;
    this.#forgetHistory();
    writes.cancel((writer) => 'reducer' in writer && writer.scope.id === this.scope.id);
    if (position >= 0 && !this.scope.isList) writes.run(() => store.reducers.reset(this.scope.name, position + 1));
  }

  /** @returns {Load} */
  beginLoad() {
    const { writes, store, retirement } = this.#deps;
    /** @type {Map<OpenState, Folds>} */
    const loading = new Map(this.#states.map((open) => [open, new Map()]));
    const history = (this.#history = this.#states.some(({ reducer }) => reducer.cacheAs === undefined)
      ? new ShortHistory()
      : undefined);
    /** @type {{version: number, position: number} | undefined} */
    let first;
    return {
      add: (all) => {
        this.#erase(all);
        const events = all.filter((event) => !isOwnType(event));
        for (const [open, folds] of loading) open.fold(folds, events);
        retirement.reduced(events);
        history?.add(events);
        first ??= events[0];
      },
      finish: (position) => {
        for (const [open, folds] of loading) {
          open.install([{ part: this.scope, position, folds }]);
          open.history = history;
          this.#save(open, true);
        }
        if (first?.version !== 1 && !this.scope.isList)
          writes.run(() => store.reducers.dropExpired(this.scope, first?.position ?? position + 1));
      },
    };
  }

  /** @param {Change} change */
  apply(change) {
    if (this.#erase(change.events)) return this.subscription.reload();
    const added = change.events.filter((event) => !isOwnType(event));
    this.#history?.add(added);
    this.#deps.retirement.reduced(added);
    for (const open of this.#states) {
      if (open.position < change.from) continue;
      open.apply(change);
      this.#save(open, added.length > 0);
    }
  }

  /**
   * Applies erasures to the stored rows, which may have no subscription. Returns whether there were any.
   * @param {LogEvent[]} events
   */
  #erase(events) {
    const {
      writes,
      store,
      connection: { logIdentity },
    } = this.#deps;
    const notices = events.filter(({ type }) => type === NOTICE);
    if (notices.length > 0) writes.flush().then(() => writes.run(() => store.replica.erase(logIdentity, notices)));
    return notices.length > 0;
  }

  /** @type {(open: OpenState, isUrgent: boolean) => void} */
  #save(open, isUrgent) {
    const { writes, store, intents } = this.#deps;
    const { cacheAs } = open.reducer;
    // Other intents must still show in default views, whose rows lack their events.
    intents.cached((intent) => intent.forgotten === true && this.scope.selects(intent), open.position);
    if (cacheAs === undefined || this.scope.isList) return writes.flushSoon();
    /** @param {string | null} logIdentity */
    const save = async (logIdentity) => {
      const {
        position,
        isStale,
        scope: { name },
      } = open;
      const reduced = {
        count: 0,
        ...open.folds.get(name),
        position,
        state: open.stateOf(name),
        codeHash: codeHashOf(open.reducer),
      };
      await writes.saveOwnMarks();
      if (position < 0 || isStale) return;
      try {
        await store.reducers.save(logIdentity, this.scope, cacheAs, reduced);
      } catch (/** @type {any} */ failure) {
        if (failure.field === 'cacheAs') open.error ??= plainError(failure);
        open.notify();
        throw failure;
      }
    };
    writes.replace(open, save, isUrgent);
  }

  get oldestPosition() {
    /** @param {OpenState} open */
    const holdsEvents = ({ reducer, folds }) =>
      reducer.holdsEvents !== false && [...folds.values()].some(({ firstVersion }) => firstVersion);
    return this.#states.some(holdsEvents) ? 1 : undefined;
  }

  /** @param {Expired[]} expired */
  dropExpired(expired) {
    const {
      writes,
      store,
      connection: { logIdentity },
    } = this.#deps;
    // The store may have rows of these sources, or a history that has left `keep`.
    writes.run(() => store.replica.dropExpired(logIdentity, expired, Date.now()));
    if (this.#states.some((open) => open.hasAnyOf(expired))) this.subscription.reload();
  }

  changed() {
    for (const state of this.#states) state.notify();
  }

  close() {
    this.#forgetHistory();
    this.subscription.close();
    this.#deps.writes.flush(({ scope }) => scope.id === this.scope.id);
  }
}

export { HistorySink };
