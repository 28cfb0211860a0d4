// @ts-check
import { getOrCreate } from '../collections.js';
import { fieldEraser, hasLostFields } from '../events/erased-fields.js';
import { ownEntry } from '../events/own-event.js';
import { isOwnType, isRemovedBy, NOTICE } from '../events/own-types.js';
import { isUnder, Scope } from '../events/scope.js';
import { Coverage } from '../store/coverage.js';
import { OpenScope } from './open-scope.js';
/** @import { Expired, LogEvent, Removal } from '../events/own-types.js' */
/** @import { Change } from '../store/stored-replica.js' */

/** The newest event per source and key of one scope, for all its default views. It merges by the store's rules. */
class OpenRows extends OpenScope {
  /** @type {Map<string, Map<string, any>>} by source and key */
  #rows = new Map();
  #coverage = new Coverage();
  /** The rows are of a former log, and show until they are replaced as a whole. */
  #isOfFormerLog = false;

  /** @type {OpenScope['positionOf']} */
  positionOf(part) {
    return this.#coverage.of(part);
  }

  /** The parts of which it shows the log's events. */
  get loadedScopes() {
    return this.#isOfFormerLog ? [this.scope] : this.#coverage.scopes.filter((part) => this.#coverage.has(part));
  }

  /** @type {(source: string, key: string) => any} */
  get(source, key) {
    return this.#rows.get(source)?.get(key);
  }

  rows(part = this.scope) {
    const rows = [];
    for (const source of part.isList ? this.#rows.keys() : [part.name]) {
      if (!part.covers(source)) continue;
      for (const row of this.#rows.get(source)?.values() ?? []) if (row.key.startsWith(part.keyPrefix)) rows.push(row);
    }
    return rows;
  }

  /**
   * Starts from a wider scope instead of the store, which may be seconds behind it.
   * @param {OpenRows} wider
   */
  copy(wider) {
    this.merge(this.scope, wider.rows(this.scope), wider.#coverage);
    this.addSent(wider.sent);
    this.feed = wider.feed;
    this.hasRead = true;
    this.wasStored = this.#rows.size > 0;
  }

  /** @type {OpenScope['read']} */
  async read(part) {
    const { store, outbox } = this.deps;
    const { logIdentity, rows, sent, coverage } = await store.replica.read(part);
    const install = () => {
      outbox.pulled(rows);
      // If only a list says that a source is empty, the log may well have it by now.
      if (!this.hasRead) this.wasStored = coverage.of(part) >= 0 && (rows.length > 0 || coverage.has(part));
      this.merge(part, rows, coverage);
    };
    return { logIdentity, sent: sent.map((entry) => ownEntry(outbox, entry)), install };
  }

  /**
   * Merges a snapshot, which is complete as far as its coverage says.
   * @type {(scope: Scope, rows: any[], coverage?: Coverage) => void}
   */
  merge(scope, rows, coverage) {
    const part = this.scope.intersect(scope);
    if (part === undefined || (this.#isOfFormerLog && !(Number(coverage?.of(this.scope)) >= 0 && part === this.scope)))
      return;
    const own = part === scope ? rows : rows.filter(part.selects);
    const held = coverage ? this.rows(part) : [];
    const present = new Set(held.length > 0 ? own.map(({ position }) => position) : []);
    const events = this.#remove(
      held.filter(
        (row) => this.#isOfFormerLog || (!present.has(row.position) && row.position <= Number(coverage?.at(row))),
      ),
    );
    this.#isOfFormerLog = false;
    for (const row of own) if (this.#put(row)) events.push(row);
    if (coverage) this.#coverage.merge(coverage, part);
    this.notify({ events });
    this.applyDeferred();
  }

  /** @param {Change} change */
  advance({ scope, to, events }) {
    const changed = events.flatMap((event) => {
      if (event.type === NOTICE)
        return [...this.#removeGone(event.source, /** @type {Removal} */ (event.data)), ...this.#eraseFields(event)];
      return event.key !== undefined && !isOwnType(event) && this.#put(event) ? event : [];
    });
    this.#coverage.advance(scope, to);
    this.notify({ events: changed });
  }

  /** @param {Expired[]} expired */
  dropExpired(expired) {
    const events = expired.flatMap((gone) => this.#removeGone(gone.source, gone));
    if (events.length > 0) this.notify({ events });
  }

  /** The log has been replaced. */
  rebase() {
    this.#isOfFormerLog ||= this.position >= 0;
    this.#coverage = new Coverage();
    this.invalidate({ events: this.#isOfFormerLog ? [] : this.#remove(this.rows()), isVoid: () => true });
  }

  /** @param {string[]} readable the prefixes that stay */
  withdraw(readable) {
    const remaining = this.#isOfFormerLog ? [] : readable.filter((prefix) => this.scope.covers(prefix));
    const before = this.#coverage;
    this.#coverage = new Coverage();
    for (const prefix of remaining) this.#coverage.merge(before, new Scope(prefix, true));
    if (this.#isOfFormerLog) this.reread();
    this.#isOfFormerLog = false;
    /** @param {string} source */
    const isVoid = (source) => !isUnder(remaining, source);
    const gone = [...this.#rows].flatMap(([source, keys]) => (isVoid(source) ? [...keys.values()] : []));
    this.invalidate({ events: this.#remove(gone), isVoid });
  }

  /**
   * Returns whether the event is news. The later pages of a snapshot may be newer than the events that follow it.
   * @param {any} event
   */
  #put(event) {
    const { source, key, position } = event;
    const held = this.get(source, key);
    const isKnown =
      held?.position >= position || (position <= this.#coverage.head && position <= this.#coverage.at(event));
    if (isKnown && !hasLostFields(event, held)) return false;
    if (event.tombstone) this.#remove([event]);
    else getOrCreate(this.#rows, source, () => new Map()).set(key, event);
    return true;
  }

  /** @param {LogEvent} notice */
  #eraseFields({ source, data }) {
    const [keys, erase] = [this.#rows.get(source), fieldEraser(/** @type {Removal} */ (data))];
    const erased = [...(keys?.values() ?? [])].map((row) => erase(row)).filter((row) => row !== keys?.get(row.key));
    for (const row of erased) keys?.set(row.key, row);
    return erased;
  }

  /** @type {(source: string, gone: Removal) => any[]} */
  #removeGone(source, gone) {
    const keys = this.#rows.get(source);
    return keys ? this.#remove([...keys.values()].filter(isRemovedBy(gone))) : [];
  }

  /** @param {any[]} rows */
  #remove(rows) {
    for (const { source, key } of rows) {
      const keys = this.#rows.get(source);
      if (keys?.delete(key) && keys.size === 0) this.#rows.delete(source);
    }
    return rows;
  }
}

export { OpenRows };
