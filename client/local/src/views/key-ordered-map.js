// @ts-check

/**
 * A Map that iterates in key order, and so alike on every client.
 * @template V
 * @extends {Map<string, V>}
 */
class KeyOrderedMap extends Map {
  /** @type {string[] | undefined} */
  #sorted;

  /** @type {(key: string, value: V) => this} */
  set(key, value) {
    if (!this.has(key)) this.#sorted = undefined;
    return super.set(key, value);
  }

  #sortedKeys() {
    if (this.#sorted?.length !== this.size) this.#sorted = [...super.keys()].sort();
    return this.#sorted;
  }

  /** @returns {Generator<string, undefined>} */
  *keys() {
    for (const key of this.#sortedKeys()) if (this.has(key)) yield key;
  }

  /** @returns {Generator<V, undefined>} */
  *values() {
    for (const key of this.keys()) yield /** @type {V} */ (this.get(key));
  }

  /** @returns {Generator<[string, V], undefined>} */
  *entries() {
    for (const key of this.keys()) yield [key, /** @type {V} */ (this.get(key))];
  }

  [Symbol.iterator]() {
    return this.entries();
  }

  /** @type {Map<string, V>['forEach']} */
  forEach(callback, thisArg) {
    for (const [key, value] of this.entries()) callback.call(thisArg, value, key, this);
  }
}

export { KeyOrderedMap };
