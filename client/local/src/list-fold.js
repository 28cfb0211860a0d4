// @ts-check
import { KeyOrderedMap, LatestFold } from './folds.js';

/**
 * Where a list keeps an event in the store, which has one table of keys for each view.
 * @param {string} source
 * @param {string} key
 */
const listKey = (source, key) => `${source}\0${key}`;

/** The fold of a list: one default fold for each source. It has the methods of `LatestFold`. */
class ListFold {
  /** @type {Map<string, LatestFold>} */
  #folds = new Map();
  #shown = new KeyOrderedMap();
  /** @type {Set<string>} sources that may look different since the listeners were told */
  #touched = new Set();
  /** @type {Set<string>} sources that have changed since they were cached */
  #dirty = new Set();
  /** @type {Set<string>} sources with own events on top */
  #withOwn = new Set();

  get state() {
    return this.#shown;
  }

  get oldestPosition() {
    return [...this.#folds.values()].reduce((oldest, fold) => Math.min(oldest, fold.oldestPosition), Infinity);
  }

  get dirty() {
    return this.#dirty.size > 0;
  }

  /** @param {any} event */
  apply(event) {
    if (event.key === undefined) return;
    this.#change(event.source, (fold) => fold.apply(event));
    this.#dirty.add(event.source);
  }

  /**
   * @param {any} gone
   * @param {string} source
   */
  erase(gone, source) {
    if (!this.#folds.get(source)?.erase(gone)) return false;
    this.#show(source);
    this.#dirty.add(source);
    return true;
  }

  /**
   * Takes over the newest events of all keys. Pauses after each event that it has looked at.
   * @param {any[]} events
   */
  *replace(events) {
    /** @type {Map<string, any[]>} */
    const bySource = new Map([...this.#folds.keys()].map((source) => [source, []]));
    for (const event of events) {
      if (!bySource.has(event.source)) bySource.set(event.source, []);
      yield bySource.get(event.source)?.push(event);
    }
    this.#dirty.clear();
    for (const [source, ofSource] of bySource) {
      yield* this.#foldOf(source).replace(ofSource);
      this.#show(source);
    }
  }

  /** @param {any} event */
  addOwn(event) {
    this.#change(event.source, (fold) => fold.addOwn(event));
    this.#withOwn.add(event.source);
  }

  /**
   * @param {any} before
   * @param {any} event
   */
  changeOwn(before, event) {
    this.#change(before.source, (fold) => fold.changeOwn(before, event));
  }

  /** @param {any[]} events */
  setOwn(events) {
    /** @type {Map<string, any[]>} */
    const bySource = new Map([...this.#withOwn, ...events.map(({ source }) => source)].map((source) => [source, []]));
    for (const event of events) bySource.get(event.source)?.push(event);
    for (const [source, own] of bySource) this.#change(source, (fold) => fold.setOwn(own));
    this.#withOwn = new Set(events.map(({ source }) => source));
  }

  /** The sources that look different. */
  takeChanged() {
    const changed = new Set([...this.#touched].filter((source) => this.#foldOf(source).takeChanged().size > 0));
    this.#touched.clear();
    return changed;
  }

  /** @param {boolean} full */
  takeDirty(full) {
    /** @type {{source: string, set: any[], del: string[]}[]} */
    const changes = [...(full ? this.#folds.keys() : this.#dirty)].map((source) => ({ source, ...this.#foldOf(source).takeDirty(full) }));
    this.#dirty.clear();
    return {
      set: changes.flatMap(({ source, set }) => set.map((event) => ({ key: listKey(source, event.key), event }))),
      del: changes.flatMap(({ source, del }) => del.map((key) => listKey(source, key))),
    };
  }

  /** @param {{set: {key: string}[], del: string[]}} changes that could not be cached */
  giveBack({ set, del }) {
    for (const both of [...set.map(({ key }) => key), ...del]) {
      const [source, key] = both.split('\0');
      this.#foldOf(source).giveBack({ set: [], del: [key] });
      this.#dirty.add(source);
    }
  }

  /** @param {string} source */
  #foldOf(source) {
    let fold = this.#folds.get(source);
    if (fold === undefined) this.#folds.set(source, (fold = new LatestFold()));
    return fold;
  }

  /**
   * @param {string} source
   * @param {(fold: LatestFold) => void} change
   */
  #change(source, change) {
    change(this.#foldOf(source));
    this.#show(source);
  }

  /** @param {string} source */
  #show(source) {
    const { state } = this.#foldOf(source);
    if (state.size > 0) this.#shown.set(source, state);
    else this.#shown.delete(source);
    this.#touched.add(source);
  }
}

export { ListFold };
