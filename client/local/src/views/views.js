// @ts-check
import { getOrCreate } from '../collections.js';
import { invalid } from '../errors.js';
import { isUnder, outermost, Scope } from '../events/scope.js';
import { LIMITS } from '../limits.js';
import { View } from './view.js';
/** @import { Own } from '../events/own-event.js' */
/** @import { Reducer } from '../events/reducer.js' */
/** @import { ViewDeps } from './view.js' */

/** The views that are open in this tab. */
class Views {
  #deps;
  /** @type {Set<View>} */
  all = new Set();
  /** @type {Set<View>} */
  #lists = new Set();
  /** @type {Map<string, Set<View>>} */
  #bySource = new Map();
  /** @type {Set<View>} */
  #withNewDrafts = new Set();

  /** @param {ViewDeps} deps */
  constructor(deps) {
    this.#deps = deps;
  }

  /** @type {(scope: Scope, reducer?: Reducer) => View} */
  open(scope, reducer) {
    this.#checkLimit(scope);
    const view = new View(this.#deps, scope, reducer);
    this.all.add(view);
    (scope.isList ? this.#lists : getOrCreate(this.#bySource, scope.name, () => new Set())).add(view);
    return view;
  }

  /**
   * Scopes within a kept prefix or an open list take no place in the stream.
   * @param {Scope} scope
   */
  #checkLimit(scope) {
    const { keptPrefixes } = this.#deps;
    if (
      this.all.size < LIMITS.sources ||
      isUnder(keptPrefixes, scope.name) ||
      [...this.#candidates(scope.name)].some((view) => view.scope.contains(scope))
    )
      return;
    const others = [...this.all].filter((view) => !isUnder(keptPrefixes, view.scope.name));
    if (outermost([scope.id, ...others.map((view) => view.scope.id)]).length > LIMITS.sources) {
      throw invalid(
        scope.isList ? 'prefix' : 'source',
        `at most ${LIMITS.sources} sources can be open: close one first, or keep their prefix`,
      );
    }
  }

  /** @param {View} view */
  close(view) {
    if (!this.all.delete(view)) return;
    const { name } = view.scope;
    this.#lists.delete(view);
    if (this.#bySource.get(name)?.delete(view) && this.#bySource.get(name)?.size === 0) this.#bySource.delete(name);
    view.close();
  }

  /** @param {string} source */
  #candidates(source) {
    const ofSource = this.#bySource.get(source) ?? [];
    return this.#lists.size === 0 ? ofSource : [...this.#lists, ...ofSource];
  }

  /** @param {{source?: string, key?: string}} event */
  showing(event) {
    return [...this.#candidates(event.source ?? '')].filter(({ scope }) => scope.selects(event));
  }

  /** @type {(before: Own | undefined, after: Own | undefined) => void} */
  replaceOwn(before, after) {
    const own = before ?? after;
    if (own === undefined) return;
    for (const view of this.#candidates(own.event.source)) {
      if (!view.scope.selects(own.event)) continue;
      view.setOwn(own.id, after);
      if (after && !after.entry) this.#withNewDrafts.add(view);
    }
  }

  notifyImmediately() {
    for (const view of this.#withNewDrafts) {
      this.#withNewDrafts.delete(view);
      view.notifyImmediately();
    }
  }

  /** Empties and closes them, because their user has left. */
  clear() {
    this.#deps.replica.withdraw([new Scope('', true)], []);
    for (const view of this.all) {
      view.overlay.clear();
      this.close(view);
      view.emit();
    }
  }
}

export { Views };
