// @ts-check
import { getOrCreate } from '../collections.js';
import { Scope } from '../events/scope.js';
import { uuid } from '../runtime.js';
import { recordsOf } from './tables.js';
/** @import { StoreTransaction } from '../varve-local.js' */

/** The position of a state that has nothing of the log yet. */
const NOT_LOADED = -1;

/** The record of all lists. Each source that was synced by name has one of its own, because there may be very many. */
const LISTS_KEY = '\0';

/** @typedef {Map<string, Map<string, number>>} Positions by a scope's name and key prefix */

/** @type {(byKeyPrefix: Map<string, number> | undefined, key: string) => number} */
const highestOf = (byKeyPrefix, key) => {
  let highest = -Infinity;
  byKeyPrefix?.forEach((position, prefix) => key.startsWith(prefix) && (highest = Math.max(highest, position)));
  return highest;
};

/**
 * Up to which position the replica is complete, by scope. Scopes may overlap: the highest position counts. Every stored event
 * lies in some scope, if only one that is NOT_LOADED, so that withdrawn data can be found without reading it all.
 */
class Coverage {
  /** @type {Positions} */
  #lists = new Map();
  /** @type {Positions} */
  #sources = new Map();
  /** @type {Set<number>} of the lists' names */
  #lengths = new Set();
  /** @type {Set<string>} */
  #changedSources = new Set();
  #haveListsChanged = false;
  /** Changes when scopes are deleted, which invalidates the snapshots that are being written. */
  generation = '';
  /** The highest position of all. */
  head = 0;

  /**
   * Reads all lists, and the sources within these scopes.
   * @type {(tx: StoreTransaction, scopes: Scope[]) => Promise<Coverage>}
   */
  static async read(tx, scopes) {
    const coverage = new Coverage();
    const [lists, ...sources] = await Promise.all([
      tx.get('scopes', LISTS_KEY),
      ...scopes.map((scope) => recordsOf(tx, 'scopes', scope.sourcePrefix)),
    ]);
    for (const record of [lists, ...sources.flat()])
      for (const [id, position] of record?.positions ?? []) coverage.#set(Scope.of(id), position);
    coverage.generation = lists?.generation ?? uuid();
    coverage.#haveListsChanged = lists === undefined;
    return coverage;
  }

  /**
   * The position up to which one key is current; negative if it is not.
   * @param {{source: string, key?: string | undefined}} event
   */
  at({ source, key = '' }) {
    return this.of({ name: source, keyPrefix: key, isList: false });
  }

  /** @param {Pick<Scope, 'name' | 'keyPrefix' | 'isList'>} scope */
  of({ name, keyPrefix, isList }) {
    let highest = isList ? -Infinity : highestOf(this.#sources.get(name), keyPrefix);
    for (const length of this.#lengths)
      highest = Math.max(highest, highestOf(this.#lists.get(name.slice(0, length)), keyPrefix));
    return highest;
  }

  /** @param {Scope} scope */
  has({ name, keyPrefix, isList }) {
    return Number((isList ? this.#lists : this.#sources).get(name)?.get(keyPrefix)) >= 0;
  }

  get scopes() {
    return this.#overlapping(new Scope('', true));
  }

  /**
   * Adds the positions that another coverage has within a scope.
   * @type {(other: Coverage, within: Scope) => void}
   */
  merge(other, within) {
    this.advance(within, other.of(within));
    for (const scope of other.#overlapping(within)) {
      const part = scope.intersect(within);
      if (part) this.advance(part, other.of(part));
    }
  }

  /** @param {Scope} scope */
  #overlapping({ name, isList }) {
    const lists = [...this.#lists].filter(([prefix]) => name.startsWith(prefix) || (isList && prefix.startsWith(name)));
    const sources = [...this.#sources].filter(([source]) => source.startsWith(name));
    return [...Coverage.#entries(new Map(lists), true), ...Coverage.#entries(new Map(sources), false)].map(([id]) =>
      Scope.of(id),
    );
  }

  /**
   * Deletes the record of a source that has no stored events, unless it has been synced.
   * @type {(tx: StoreTransaction, source: string) => Promise<void>}
   */
  static async forget(tx, source) {
    /** @type {{positions: [string, number][]} | undefined} */
    const record = await tx.get('scopes', `${source}\0`);
    if (record?.positions.every(([, position]) => position < 0)) tx.delete('scopes', `${source}\0`);
  }

  /** @type {(scope: Scope, position: number) => void} */
  advance(scope, position) {
    if (this.of(scope) >= position) return;
    this.#set(scope, position);
    this.#changed(scope);
  }

  /** @param {Scope} scope */
  delete(scope) {
    (scope.isList ? this.#lists : this.#sources).get(scope.name)?.delete(scope.keyPrefix);
    this.#changed(scope);
    this.generation = uuid();
    this.#haveListsChanged = true;
  }

  /** @param {StoreTransaction} tx */
  save(tx) {
    if (this.#haveListsChanged)
      tx.put('scopes', LISTS_KEY, { generation: this.generation, positions: Coverage.#entries(this.#lists, true) });
    for (const [name, parts] of this.#sources) {
      const aheadOfLists = new Map(
        [...parts].filter(([keyPrefix, position]) => position > this.of({ name, keyPrefix, isList: true })),
      );
      if (aheadOfLists.size === 0) tx.delete('scopes', `${name}\0`);
      else if (this.#changedSources.has(name))
        tx.put('scopes', `${name}\0`, { positions: Coverage.#entries(new Map([[name, aheadOfLists]]), false) });
    }
  }

  /** @type {(scope: Scope, position: number) => void} */
  #set({ name, keyPrefix, isList }, position) {
    getOrCreate(isList ? this.#lists : this.#sources, name, () => new Map()).set(keyPrefix, position);
    if (isList) this.#lengths.add(name.length);
    this.head = Math.max(this.head, position);
  }

  /** @param {Scope} scope */
  #changed({ name, isList }) {
    if (isList) this.#haveListsChanged = true;
    else this.#changedSources.add(name);
  }

  /** @type {(positions: Positions, isList: boolean) => [string, number][]} */
  static #entries(positions, isList) {
    return [...positions].flatMap(([name, parts]) =>
      [...parts].map(
        ([keyPrefix, position]) => /** @type {[string, number]} */ ([new Scope(name, isList, keyPrefix).id, position]),
      ),
    );
  }
}

export { NOT_LOADED, Coverage };
