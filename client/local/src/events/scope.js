// @ts-check
import { isOwnType } from './own-types.js';

/** What a view follows: one source or all sources of a prefix, and in them all events or those of a key prefix. */
class Scope {
  /**
   * @param {string} name of the source, or the prefix of a list
   * @param {boolean} isList
   * @param {string} keyPrefix
   */
  constructor(name, isList = false, keyPrefix = '') {
    this.name = name;
    this.isList = isList;
    this.keyPrefix = keyPrefix;
    this.isWholeSource = !isList && keyPrefix === '';
    /** Names it among tabs and in the store. No source has NUL in its name, so nothing is mistaken for one. */
    this.id = this.isWholeSource ? name : [...(isList ? [''] : []), name, keyPrefix].join('\0');
  }

  /** @param {string} id */
  static of(id) {
    const [first, second, third] = id.split('\0');
    return first === '' ? new Scope(second, true, third) : new Scope(first, false, second);
  }

  /** @param {string} source */
  covers(source) {
    return this.isList ? source.startsWith(this.name) : source === this.name;
  }

  /** @param {Scope} other */
  contains(other) {
    return (this.isList || !other.isList) && this.selects({ source: other.name, key: other.keyPrefix });
  }

  /**
   * The keys that both have, if any.
   * @param {Scope} other
   * @returns {Scope | undefined}
   */
  intersect(other) {
    if (other.contains(this)) return this;
    if (this.contains(other)) return other;
    const { name, isList } = this.isList && this.covers(other.name) ? other : this;
    const common = new Scope(
      name,
      isList,
      other.keyPrefix.length > this.keyPrefix.length ? other.keyPrefix : this.keyPrefix,
    );
    return this.contains(common) && other.contains(common) ? common : undefined;
  }

  /**
   * Whether they have a source in common.
   * @param {Scope} other
   */
  overlaps(other) {
    return this.covers(other.name) || other.covers(this.name);
  }

  /** The prefix of its sources' keys in the store. */
  get sourcePrefix() {
    return this.isList ? this.name : `${this.name}\0`;
  }

  get rowPrefix() {
    return this.isList ? this.name : this.sourcePrefix + this.keyPrefix;
  }

  /** @param {{source?: string, key?: string}} event */
  selects = ({ source, key = '' }) => source !== undefined && this.covers(source) && key.startsWith(this.keyPrefix);

  /**
   * Whether a view needs an event of the log: word of erasures has no key.
   * @param {{source: string, key?: string, type: string}} event
   */
  needs = (event) => this.selects(event) || (isOwnType(event) && this.covers(event.source));

  /** The parameters of `/v1/latest`. */
  get latest() {
    return { [this.isList ? 'under' : 'source']: this.name, prefix: this.keyPrefix || undefined };
  }

  /** The parameters of `/v1/events`. */
  get events() {
    return this.isList ? { prefix: this.name, erasures: true } : { source: this.name };
  }
}

/**
 * The parameters of a stream of these scopes, and those that only make it smaller.
 * @param {string[]} ids
 */
function streamParameters(ids) {
  const scopes = ids.map(Scope.of);
  /** @param {(scope: Scope) => boolean} wanted */
  const names = (wanted) => [...new Set(scopes.filter(wanted).map(({ name }) => name))];
  const whole = names(({ keyPrefix }) => keyPrefix === '');
  const parts = scopes.filter(({ name }) => !whole.includes(name));
  return {
    selection: { source: names(({ isList }) => !isList), under: names(({ isList }) => isList) },
    parts:
      parts.length === 0
        ? {}
        : { partOf: parts.map(({ name }) => name), keyPrefix: parts.map(({ keyPrefix }) => keyPrefix) },
  };
}

/**
 * Groups ids by the outermost whole list that contains them, or else by themselves. Sorted by name.
 * @param {Iterable<string>} ids
 */
function groupByOutermost(ids) {
  /** @param {Scope} scope */
  const sortKey = ({ name, id }) => `${name}\0${id}`;
  /** @type {Map<string, string[]>} */
  const groups = new Map();
  /** @type {Scope | undefined} */
  let list;
  for (const scope of Array.from(ids, Scope.of).sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1))) {
    if (list?.contains(scope)) groups.get(list.id)?.push(scope.id);
    else {
      groups.set(scope.id, [scope.id]);
      if (scope.isList && scope.keyPrefix === '') list = scope;
    }
  }
  return groups;
}

/** @param {Iterable<string>} ids */
const outermost = (ids) => [...groupByOutermost(ids).keys()];

/** @param {{source: string, key?: string}} event */
const rowKey = ({ source, key = '' }) => `${source}\0${key}`;

/** @type {(prefixes: string[], name: string) => boolean} */
const isUnder = (prefixes, name) => prefixes.some((prefix) => name.startsWith(prefix));

export { Scope, streamParameters, groupByOutermost, outermost, rowKey, isUnder };
