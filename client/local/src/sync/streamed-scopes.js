// @ts-check
import { groupByOutermost } from '../events/scope.js';
import { LIMITS } from '../limits.js';

/** What the tabs need streamed, and from where. If that is too much, open views come before prefixes that are only kept. */
class StreamedScopes {
  /** @type {Map<string, {positions: Map<string, number>, viewed: string[]}>} by tab; scopes by their ids */
  #tabs = new Map();
  #capacity = Number(LIMITS.sources);
  /** @type {{roots: string[], sources: string[], leftOut: string[], viewedRoots: number} | undefined} */
  #selection;

  /** @type {(tab: string, scopes: [string, number][], viewed?: string[]) => void} */
  set(tab, scopes, viewed = scopes.map(([id]) => id)) {
    const before = this.#tabs.get(tab)?.positions;
    // What was published meanwhile and is still on its way to the tab is not published again.
    this.#tabs.set(tab, {
      positions: new Map(scopes.map(([id, position]) => [id, Math.max(position, before?.get(id) ?? 0)])),
      viewed,
    });
    this.#selection = undefined;
  }

  /** @param {string} tab */
  deleteTab(tab) {
    this.#selection = undefined;
    return this.#tabs.delete(tab);
  }

  /** @param {string[]} [ids] all if absent */
  delete(ids) {
    for (const { positions } of this.#tabs.values()) for (const id of ids ?? positions.keys()) positions.delete(id);
    this.#selection = undefined;
  }

  /** @type {(ids: string[], position: number) => void} */
  advance(ids, position) {
    for (const { positions } of this.#tabs.values()) {
      for (const id of ids) if (Number(positions.get(id)) < position) positions.set(id, position);
    }
  }

  /** The request was too long. Returns whether there are kept prefixes to leave out. */
  shrink() {
    const { roots, viewedRoots } = this.selection;
    if (roots.length <= Math.max(viewedRoots, 1)) return false;
    this.#capacity = Math.floor(roots.length * 0.75);
    this.#selection = undefined;
    return true;
  }

  /** Another gateway or network may take more. Returns whether that changes the capacity. */
  resetCapacity() {
    if (this.#capacity === LIMITS.sources) return false;
    this.#capacity = LIMITS.sources;
    this.#selection = undefined;
    return true;
  }

  /** The `roots` are named in the request, and contain the other `sources`. */
  get selection() {
    return (this.#selection ??= this.#select());
  }

  /** The lowest position of the selection. */
  get after() {
    let after = Infinity;
    for (const { positions } of this.#tabs.values())
      for (const id of this.selection.sources) after = Math.min(after, positions.get(id) ?? Infinity);
    return after;
  }

  #select() {
    const tabs = [...this.#tabs.values()];
    const viewed = new Set(tabs.flatMap((tab) => tab.viewed));
    const groups = [...groupByOutermost(new Set(tabs.flatMap(({ positions }) => [...positions.keys()]))).values()];
    const ofViews = groups.filter((ids) => ids.some((id) => viewed.has(id)));
    const count = Math.min(LIMITS.sources, Math.max(this.#capacity, ofViews.length));
    const chosen = new Set([...new Set([...ofViews, ...groups])].slice(0, count));
    return {
      roots: groups.filter((ids) => chosen.has(ids)).map(([root]) => root),
      sources: [...chosen].flat().sort(),
      leftOut: groups.filter((ids) => !chosen.has(ids)).flat(),
      viewedRoots: ofViews.length,
    };
  }
}

export { StreamedScopes };
