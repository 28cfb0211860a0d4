// @ts-check
import { getOrCreate, groupBy } from '../collections.js';
import { isSameState } from '../events/copies.js';
import { isUnder, Scope } from '../events/scope.js';
import { OpenHistory } from './open-history.js';
import { OpenRows } from './open-rows.js';
import { OpenState } from './open-state.js';
/** @import { Expired } from '../events/own-types.js' */
/** @import { Reducer } from '../events/reducer.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { Messages } from '../tabs/messages.js' */
/** @import { OpenScope, Reader, ScopeDeps } from './open-scope.js' */

/** The open parts of the replica. Views read them, subscriptions write them, and neither knows the other. */
class Replica {
  #deps;
  /** @type {Map<string, OpenRows>} by the id of their scope */
  rows = new Map();
  /** @type {Set<OpenState>} */
  states = new Set();
  /** @type {Map<string, {rows: OpenRows[], states: OpenState[]}>} memoized, because every chunk asks for every prefix */
  #overlapping = new Map();

  /** @param {ScopeDeps & {keptHistories: string[], onChange: () => void}} deps */
  constructor(deps) {
    this.#deps = deps;
  }

  get all() {
    return [...this.rows.values(), ...this.states];
  }

  get size() {
    return this.rows.size + this.states.size;
  }

  /** @type {(scope: Scope, reader: Reader) => OpenRows} */
  openRows(scope, reader) {
    const rows = getOrCreate(this.rows, scope.id, () => {
      const created = new OpenRows(this.#deps, scope);
      const wider = this.holderOf(scope);
      if (wider && !wider.isBehind && wider.positionOf(scope) >= 0) created.copy(wider);
      this.#changed();
      return created;
    });
    return this.#addReader(rows, reader);
  }

  /** @type {(scope: Scope, reducer: Reducer, reader: Reader) => OpenState} */
  openState(scope, reducer, reader) {
    const { cacheAs } = reducer;
    const siblings = [...this.states].filter((open) => open.scope.id === scope.id && open.reducer.cacheAs === cacheAs);
    const isKept = isUnder(this.#deps.keptHistories, scope.name);
    // Without a history, the name stands for a source's reducer, which each render may create again.
    const shared = siblings.find(({ reducer: { reduce, initial } }) =>
      isKept || scope.isList
        ? reduce === reducer.reduce && isSameState(initial, reducer.initial)
        : String(reduce) === String(reducer.reduce),
    );
    if (shared && cacheAs !== undefined) return this.#addReader(shared, reader);
    const state = new (isKept ? OpenHistory : OpenState)(this.#deps, scope, reducer);
    state.hasRead = state.replay(siblings);
    this.states.add(state);
    this.#changed();
    return this.#addReader(state, reader);
  }

  /** @type {<T extends OpenScope>(open: T, reader: Reader) => T} */
  #addReader(open, reader) {
    open.readers.add(reader);
    if (!open.hasRead && !open.reading) open.reread();
    return open;
  }

  /** @type {(open: OpenScope, reader: Reader) => void} */
  close(open, reader) {
    open.readers.delete(reader);
    if (open.readers.size === 0) this.#deps.onChange();
  }

  /** Drops the scopes without readers. Closing does not, because a page often replaces a list by one of its records. */
  sweep() {
    const count = this.size;
    for (const [id, rows] of this.rows) if (rows.readers.size === 0) this.rows.delete(id);
    for (const state of this.states) if (state.readers.size === 0) this.states.delete(state);
    if (this.size < count) this.#overlapping.clear();
  }

  #changed() {
    this.#overlapping.clear();
    this.#deps.onChange();
  }

  /** @param {Scope} scope */
  overlapping(scope) {
    /** @param {OpenScope} open */
    const overlaps = (open) => open.scope.overlaps(scope);
    return getOrCreate(this.#overlapping, scope.id, () => ({
      rows: [...this.rows.values()].filter(overlaps),
      states: [...this.states].filter(overlaps),
    }));
  }

  /**
   * The most current open rows that contain a scope.
   * @param {Scope} scope
   * @returns {OpenRows | undefined}
   */
  holderOf(scope) {
    const holders = this.overlapping(scope).rows.filter((open) => open.scope.contains(scope));
    return holders.sort((a, b) => b.positionOf(scope) - a.positionOf(scope) || 0)[0];
  }

  /**
   * What a scope's changes apply to. A reducer without a kept history has a subscription of its own instead.
   * @param {Scope} scope
   */
  #followers(scope) {
    const { rows, states } = this.overlapping(scope);
    // A state needs all events of a source in order.
    const whole = states.filter(
      (open) => (scope.isList || !open.scope.isList) && open.scope.keyPrefix.startsWith(scope.keyPrefix),
    );
    return [...rows, ...whole.filter((open) => open instanceof OpenHistory)];
  }

  /** @param {Change} change */
  apply(change) {
    for (const open of this.#followers(change.scope)) open.apply(change);
  }

  /** @type {OpenRows['merge']} */
  merge(scope, rows, coverage) {
    const bySource =
      scope.isList && this.overlapping(scope).rows.some((open) => !open.scope.isList)
        ? groupBy(rows, ({ source }) => source)
        : undefined;
    for (const open of this.overlapping(scope).rows)
      open.merge(scope, bySource && !open.scope.isList ? (bySource.get(open.scope.name) ?? []) : rows, coverage);
  }

  /** @type {(scope: Scope, expired: Expired[]) => void} */
  dropExpired(scope, expired) {
    for (const open of this.#followers(scope)) open.dropExpired(expired);
  }

  /** @param {Scope} scope whose feed has made progress */
  progressed(scope) {
    for (const open of this.#followers(scope)) open.notify();
  }

  /** @param {Messages['stored']} message */
  stored({ id, from, to, events, expired }) {
    const scope = Scope.of(id);
    if (expired) return this.dropExpired(scope, expired);
    if (events && from !== undefined) this.apply({ scope, from, to, events });
    for (const open of this.#followers(scope)) {
      const part = open.scope.intersect(scope);
      if (part) open.reread(part, events && to);
    }
  }

  /**
   * @param {Scope} scope whose history has become complete in the store
   * @param {number} position
   */
  historyStored(scope, position) {
    for (const open of this.overlapping(scope).states)
      if (open.isKept) open.reread(open.scope.intersect(scope), position);
  }

  /** This tab may have missed what others have stored, and that they have removed expired events. */
  reread() {
    for (const open of this.states) if (open.isKept && open.folds.size > 0) open.reload();
    for (const open of this.all) open.reread();
  }

  /** The log has been replaced. */
  rebase() {
    this.#deps.writes.cancel(() => true);
    for (const open of this.all) open.rebase();
  }

  /** @type {(scopes: Scope[], readable: string[]) => void} */
  withdraw(scopes, readable) {
    this.#deps.writes.cancel(({ scope }) => !isUnder(readable, scope.name));
    for (const open of this.all) {
      if (scopes.some((scope) => scope.overlaps(open.scope)) && !isUnder(readable, open.scope.name))
        open.withdraw(readable);
    }
  }
}

export { Replica };
