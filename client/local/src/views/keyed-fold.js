// @ts-check
import { getOrCreate } from '../collections.js';
import { copyEvent } from '../events/copies.js';
import { replaceInOrder } from '../events/own-event.js';
import { LIMITS } from '../limits.js';
import { inOwnTask } from '../waiting.js';
import { KeyOrderedMap } from './key-ordered-map.js';
/** @import { LogEvent } from '../events/own-types.js' */
/** @import { Own } from '../events/own-event.js' */
/** @import { OpenRows } from '../replica/open-rows.js' */
/** @import { Update } from '../replica/open-scope.js' */

/** @typedef {{own?: Map<string, Own[]>, originals: Map<string, unknown>, shown: KeyOrderedMap<any>}} SourceState */

/** The default state of a source or list: copies of the newest event per key, with own events on top. */
class KeyedFold {
  #rows;
  #onShown;
  /** @type {Map<string, SourceState>} */
  #sources = new Map();
  /** @type {LogEvent[]} */
  #outdated = [];
  /** @type {Set<string>} sources in a list, otherwise keys */
  #changed = new Set();
  /** @type {KeyOrderedMap<any>} */
  state = new KeyOrderedMap();
  /** Counts the changes of `state`. */
  revision = 0;

  /**
   * @param {OpenRows} rows
   * @param {() => void} onShown called when `isUpdating` ends
   */
  constructor(rows, onShown) {
    this.#rows = rows;
    this.#onShown = onShown;
    for (const row of rows.rows()) this.#show(row);
  }

  /** A large update is shown in slices, between which the page runs. */
  get isUpdating() {
    return this.#outdated.length > 0;
  }

  /** @param {Update} update */
  update({ events = [], isVoid }) {
    const wasUpdating = this.isUpdating;
    for (const event of events) this.#outdated.push(event);
    // What the user may no longer see goes at once.
    if (isVoid) for (const event of this.#outdated.splice(0)) this.#show(event);
    else if (!wasUpdating) this.#showSlice();
  }

  #showSlice() {
    for (const event of this.#outdated.splice(0, LIMITS.keysAtOnce)) this.#show(event);
    if (!this.isUpdating) return;
    inOwnTask(() => {
      this.#showSlice();
      if (!this.isUpdating) this.#onShown();
    });
  }

  /** @type {(before: Own | undefined, after: Own | undefined) => void} */
  replaceOwn(before, after) {
    const { event } = /** @type {Own} */ (before ?? after);
    if (event.key === undefined) return;
    const source = this.#source(event.source);
    const own = (source.own ??= new Map()).get(event.key);
    if (own) replaceInOrder(own, before, after);
    else if (after) source.own.set(event.key, [after]);
    if (own?.length === 0) source.own.delete(event.key);
    this.#show(event);
  }

  takeChanged() {
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }

  /** @param {string} name */
  #source(name) {
    return getOrCreate(this.#sources, name, () => ({
      originals: new Map(),
      shown: this.#rows.scope.isList ? new KeyOrderedMap() : this.state,
    }));
  }

  /** @param {{source: string, key?: string}} changed */
  #show({ source, key = '' }) {
    const { isList } = this.#rows.scope;
    const { own, originals, shown } = this.#source(source);
    const row = this.#rows.get(source, key);
    const newest = own?.get(key)?.findLast(({ at }) => !(row?.position >= at))?.event ?? row;
    const event = newest?.tombstone ? undefined : newest;
    if (originals.get(key) === event) return;
    if (event === undefined) {
      originals.delete(key);
      shown.delete(key);
    } else {
      originals.set(key, event);
      shown.set(key, copyEvent(event));
    }
    this.revision++;
    this.#changed.add(isList ? source : key);
    if (!isList) return;
    if (shown.size === 0) this.state.delete(source);
    else if (shown.size === 1) this.state.set(source, shown);
  }
}

export { KeyedFold };
