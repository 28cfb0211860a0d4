// @ts-check
import { copyState, isSameState } from '../events/copies.js';
import { ownEntry, ownRow } from '../events/own-event.js';
import { isOwnType, NOTICE } from '../events/own-types.js';
import { foldEvents } from '../events/reducer.js';
import { Scope } from '../events/scope.js';
import { Coverage, NOT_LOADED } from '../store/coverage.js';
import { UNCACHED } from '../store/stored-reducers.js';
import { OpenScope } from './open-scope.js';
/** @import { Own } from '../events/own-event.js' */
/** @import { Expired, LogEvent } from '../events/own-types.js' */
/** @import { Folds, Reducer } from '../events/reducer.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { ScopeDeps } from './open-scope.js' */

/** @typedef {{part: Scope, position: number, folds: Folds}} LoadedPart */

/** A reducer's states of the log's events in one source, or in each source of a list. A subscription of its own feeds it. */
class OpenState extends OpenScope {
  coverage = new Coverage();
  /** @type {Folds} only of sources that have events */
  folds = new Map();
  /** @type {{events: LogEvent[] | undefined} | undefined} all events in the states, while they are few */
  history;
  /** Whether it is folded from a kept history instead. */
  isKept = false;

  /**
   * @param {ScopeDeps} deps
   * @param {Scope} scope
   * @param {Reducer} reducer
   */
  constructor(deps, scope, reducer) {
    super(deps, scope);
    this.reducer = reducer;
  }

  /**
   * The initial state is copied, in case the reducer changes its argument.
   * @param {string} source
   */
  stateOf(source) {
    return (this.folds.get(source) ?? { state: copyState(this.reducer.initial) }).state;
  }

  /** @type {OpenScope['positionOf']} */
  positionOf({ name, isList }) {
    const position = this.coverage.of({ name, isList, keyPrefix: this.scope.keyPrefix });
    return position >= 0 ? position : ((isList ? undefined : this.folds.get(name)?.cachedAt) ?? NOT_LOADED);
  }

  /** The parts of which it shows the log's events, even of a former log. */
  get loadedScopes() {
    const uncovered = [...this.folds.keys()].filter(
      (source) => this.coverage.at({ source, key: this.scope.keyPrefix }) < 0,
    );
    return [...this.coverage.scopes, ...uncovered.map((source) => new Scope(source))];
  }

  /** @param {Expired[]} expired */
  hasAnyOf(expired) {
    return expired.some(({ source, upToVersion }) => (this.folds.get(source)?.firstVersion ?? Infinity) <= upToVersion);
  }

  /** @type {(folds: Folds, events: LogEvent[]) => void} */
  fold(folds, events) {
    foldEvents(this.reducer, folds, events, this.deps.reporter.notify);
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
    const folds = new Map();
    this.fold(folds, events);
    this.install([{ part: this.scope, position: other.position, folds }]);
    this.history = other.history;
    return true;
  }

  /** @type {OpenScope['read']} */
  async read() {
    const { store, outbox } = this.deps;
    const { scope, reducer } = this;
    const stored = scope.isList ? undefined : await this.readStored(reducer.cacheAs ?? UNCACHED);
    const position = stored?.position ?? NOT_LOADED;
    /** @type {Own[]} */
    const sent = stored?.sent.map((entry) => ownEntry(outbox, entry)) ?? [];
    // For a reducer that was first opened after these events were sent.
    const replica = position < 0 && !(scope.isList && this.hasRead) ? await store.replica.read(scope) : undefined;
    for (const row of replica?.rows ?? [])
      if (row.clientId === outbox.clientId && row.clientSeq) sent.push(ownRow(outbox, row));
    for (const entry of replica?.sent ?? []) sent.push(ownEntry(outbox, entry));
    const install = () => {
      if (!this.hasRead) this.wasStored = position >= 0;
      if (stored === undefined || position <= this.position || (this.isKept && this.position >= 0)) return;
      this.install([{ part: scope, position, folds: new Map([[scope.name, stored]]) }], { isStale: this.isKept });
    };
    return { logIdentity: (stored ?? replica)?.logIdentity ?? null, sent, install };
  }

  /** @param {string} cacheAs */
  readStored(cacheAs) {
    return this.deps.store.reducers.read(this.scope, cacheAs);
  }

  /**
   * Replaces all states, or only those in these parts. Returns the sources whose states differ.
   * @type {(loaded: LoadedPart[], options?: {isStale?: boolean, keepsOthers?: boolean}) => string[]}
   */
  install(loaded, { isStale = false, keepsOthers = false } = {}) {
    const [before, coverage] = [this.folds, this.coverage];
    /** @param {string} name */
    const stays = (name) => keepsOthers && !loaded.some(({ part }) => part.covers(name));
    this.folds = new Map([...before].filter(([source]) => stays(source)));
    this.coverage = new Coverage();
    for (const part of coverage.scopes) if (stays(part.name)) this.coverage.advance(part, coverage.of(part));
    for (const { part, position, folds } of loaded) {
      if (position >= 0) this.coverage.advance(part, position);
      for (const [source, fold] of folds) this.folds.set(source, fold);
    }
    const replaced = [...new Set([...before.keys(), ...this.folds.keys()])].filter((source) => {
      const [old, fold] = [before.get(source), this.folds.get(source)];
      if (!old || !fold || !isSameState(old.state, fold.state)) return true;
      // An equal state keeps its identity, so that its row is not rendered again.
      fold.state = old.state;
      return false;
    });
    this.error = [...this.folds.values()].find(({ error }) => error)?.error;
    this.isStale = isStale;
    this.history = undefined;
    this.notify({ replaced });
    this.applyDeferred();
    return replaced;
  }

  /** @param {Change} change */
  advance({ scope, to, events: all }) {
    const news = all.filter((event) => event.position > this.positionAt(event));
    if (news.some(({ type }) => type === NOTICE)) return this.reload();
    const events = news.filter((event) => !isOwnType(event));
    this.fold(this.folds, events);
    for (const { source } of events) this.error ??= this.folds.get(source)?.error;
    this.coverage.advance(scope, to);
    this.notify({ events });
  }

  /** The states may include an event that is gone. Its subscription loads them again. */
  reload() {
    this.isStale = true;
  }

  /** The log has been replaced. Its states show until they are loaded again. */
  rebase() {
    this.coverage = new Coverage();
    this.invalidate({ isVoid: () => true });
  }

  withdraw() {
    this.rebase();
    this.install([]);
  }
}

export { OpenState };
