// @ts-check
import { getOrCreate } from '../collections.js';
import { seenEvent } from '../events/numbers.js';
import { supersedes } from '../events/entries.js';
import { replaceInOrder } from '../events/own-event.js';
import { Scope } from '../events/scope.js';
import { KeyOrderedMap } from './key-ordered-map.js';
/** @import { Own } from '../events/own-event.js' */

/** @typedef {{name: string, rows: Map<string, any>, own?: Map<string, Own[]>, shown: KeyOrderedMap<any>}} SourceState */

/** @type {(own: Own, row: any) => boolean} */
const isOverwritten = ({ entry, at }, row) => (entry?.state === 'rejected' ? entry.superseded || supersedes(row, entry) : row?.position >= at);

/** The default state of a source or list: the newest event per key, with own events on top. */
class KeyedFold {
  #isList;
  /** @type {Map<string, SourceState>} */
  #sources = new Map();
  /** @type {Set<string>} sources in a list, otherwise keys */
  #changed = new Set();
  /** @type {KeyOrderedMap<any>} */
  state = new KeyOrderedMap();

  /** @param {boolean} isList */
  constructor(isList) {
    this.#isList = isList;
  }

  /**
   * The log's events in a scope.
   * @param {Scope} scope
   */
  rows(scope) {
    const sources = scope.isList ? [...this.#sources.values()].filter(({ name }) => scope.covers(name)) : [this.#sources.get(scope.name)];
    return sources.flatMap((source) => [...(source?.rows.values() ?? [])]).filter(scope.selects);
  }

  /** @param {any} event */
  apply(event) {
    const { key } = event;
    if (key === undefined) return;
    const source = this.#source(event.source);
    // The later pages of a snapshot may be newer than the events that follow it.
    if (source.rows.get(key)?.position > event.position) return;
    if (event.tombstone) source.rows.delete(key);
    else source.rows.set(key, seenEvent(event));
    this.#show(source, key);
  }

  /**
   * Returns whether it removed any.
   * @type {(source: string, isRemoved: (row: any) => boolean) => boolean}
   */
  remove(source, isRemoved) {
    const removed = this.rows(new Scope(source)).filter(isRemoved);
    for (const { key } of removed) this.apply({ source, key, tombstone: true });
    return removed.length > 0;
  }

  /**
   * Replaces all of the log's events, and yields after each.
   * @param {any[]} rows
   */
  *replace(rows) {
    const before = [...this.#sources.values()].map((source) => ({ name: source.name, keys: [...source.rows.keys()] }));
    for (const source of this.#sources.values()) source.rows.clear();
    for (const row of rows) yield this.apply(row);
    for (const { name, keys } of before) for (const key of keys) yield this.#show(this.#source(name), key);
  }

  /** @type {(before: Own | undefined, after: Own | undefined) => void} */
  replaceOwn(before, after) {
    const { event } = /** @type {Own} */ (before ?? after);
    if (event.key === undefined) return;
    const source = this.#source(event.source);
    const own = getOrCreate((source.own ??= new Map()), event.key, () => []);
    replaceInOrder(own, before, after);
    if (own.length === 0) source.own.delete(event.key);
    this.#show(source, event.key);
  }

  get hasChanged() {
    return this.#changed.size > 0;
  }

  takeChanged() {
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }

  /** @param {string} name */
  #source(name) {
    return getOrCreate(this.#sources, name, () => ({ name, rows: new Map(), shown: this.#isList ? new KeyOrderedMap() : this.state }));
  }

  /** @type {(source: SourceState, key: string) => void} */
  #show({ name, rows, own, shown }, key) {
    const row = rows.get(key);
    const newest = own?.get(key)?.findLast((one) => !isOverwritten(one, row))?.event ?? row;
    const event = newest?.tombstone ? undefined : newest;
    if (shown.get(key) === event) return;
    if (event === undefined) shown.delete(key);
    else shown.set(key, event);
    this.#changed.add(this.#isList ? name : key);
    if (!this.#isList) return;
    if (shown.size === 0) this.state.delete(name);
    else if (shown.size === 1) this.state.set(name, shown);
  }
}

export { KeyedFold };
