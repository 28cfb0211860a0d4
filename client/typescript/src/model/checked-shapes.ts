import { isContainer } from './value-paths.js';

/** Keys that are data, as in a record, make new shapes without end. */
const MAX_CHECKS = 100;

/** A place in a payload, and what has followed there so far: property names, and the symbols below. */
type Place = Map<string | symbol, Place>;

const VALUE = Symbol('value');
const ELEMENT = Symbol('element');
const NULL = Symbol('null');
const END = Symbol('end');

/**
 * The shapes of the payloads that have passed a check: which properties each object has, and which of them are null.
 * It is a trie, because every read consults it.
 *
 * @internal
 */
export class CheckedShapes {
  private readonly root: Place = new Map();
  private checks = 0;
  private places = 0;

  /** Runs the check if the value has a new shape. The check fails by throwing. */
  checkOnce(stored: unknown, check: () => void): void {
    if (this.checks === MAX_CHECKS) return;
    const { places } = this;
    this.visit(this.next(this.root, VALUE), stored);
    if (this.places === places) return;
    try {
      check();
      this.checks++;
    } catch (error) {
      this.root.clear();
      this.checks = 0;
      throw error;
    }
  }

  private visit(place: Place, value: unknown): void {
    if (value === null) this.next(place, NULL);
    else if (Array.isArray(value)) for (const element of value) this.visit(this.next(place, ELEMENT), element);
    else if (isContainer(value)) {
      for (const key of Object.keys(value)) {
        place = this.next(place, key);
        if (typeof value[key] === 'object') this.visit(this.next(place, VALUE), value[key]);
      }
      this.next(place, END);
    }
  }

  private next(place: Place, step: string | symbol): Place {
    const known = place.get(step);
    if (known) return known;
    const added: Place = new Map();
    place.set(step, added);
    this.places++;
    return added;
  }
}
