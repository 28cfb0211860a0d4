// @ts-check
import { DEFAULT_TIMING, LIMITS } from '../limits.js';
import { Backoff } from '../waiting.js';
/** @import { Own } from '../events/own-event.js' */
/** @import { LogEvent } from '../events/own-types.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { Outbox } from '../outbox/outbox.js' */
/** @import { Store } from '../store/store.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { PlainError } from '../tabs/messages.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { WriteQueue } from './write-queue.js' */

/**
 * @typedef {object} Feed the progress of whatever syncs a scope
 * @property {boolean} caughtUp
 * @property {number} loaded
 * @property {PlainError | undefined} [error]
 * @property {Scope[]} [parts] the shares under a list, if it syncs only those
 *
 * @typedef {object} Update how an open scope has changed; empty if only its progress has
 * @property {LogEvent[]} [events] the rows that were added or removed, or the events that a reducer has added
 * @property {Iterable<Own>} [sent] newly read from the store
 * @property {(source: string) => boolean} [isVoid] the positions of these sources no longer hold
 * @property {string[]} [replaced] the sources whose reduced states do not follow from those before
 *
 * @typedef {(update: Update) => void} Reader
 *
 * @typedef {object} ScopeDeps
 * @property {Store} store
 * @property {WriteQueue} writes
 * @property {{logIdentity: string | null}} log
 * @property {Outbox} outbox
 * @property {Reporter} reporter
 * @property {AbortSignal} signal
 * @property {(scope: Scope) => Scope[]} partsOf the shares under a list, or the scope itself
 * @property {(open: OpenScope) => void} onRead
 */

/** No scope reaches this position, so a read for it is never skipped. */
const ALWAYS = Infinity;

/**
 * A part of the replica that is in memory, because views read it. It starts from the store and then takes the changes that
 * follow, from any subscription and in any order. Where those leave a gap, it reads the store again. Subclasses hold the data.
 */
class OpenScope {
  /** @type {Map<string, {part: Scope, position: number}>} by id, the parts to read unless they have reached that position */
  #toRead = new Map();
  /** @type {Map<string, Change>} by the id of their scopes, the changes beyond a gap */
  #deferred = new Map();
  /** Incremented whenever the read in flight becomes obsolete. */
  #epoch = 0;
  /** @type {any} */
  #retryTimer;
  #backoff = new Backoff(DEFAULT_TIMING);
  /** @type {Promise<void> | undefined} */
  reading;
  hasRead = false;
  /** Its data shows until it is replaced, but takes no change and is never stored: it is unconfirmed, or has what is gone. */
  isStale = false;
  /** Whether it started with a state that is worth showing before the log answers. */
  wasStored = false;
  /** @type {Set<Reader>} */
  readers = new Set();
  /** @type {Own[]} committed own events that it may lack, and that have left the outbox */
  sent = [];
  /** @type {Feed | undefined} */
  feed;
  /** @type {PlainError | undefined} what is wrong with its own data */
  error;

  /**
   * @param {ScopeDeps} deps
   * @param {Scope} scope
   */
  constructor(deps, scope) {
    this.deps = deps;
    this.scope = scope;
  }

  /**
   * Up to where a part is complete; negative if it is not.
   * @abstract
   * @type {(part: Pick<Scope, 'name' | 'keyPrefix' | 'isList'>) => number}
   */
  positionOf() {
    throw new Error('abstract');
  }

  /**
   * Reads a part, and resolves with the function that puts it into memory.
   * @abstract
   * @type {(part: Scope) => Promise<{logIdentity: string | null, sent: Own[], install: () => void}>}
   */
  read() {
    throw new Error('abstract');
  }

  /**
   * Takes a change that leaves no gap.
   * @abstract
   * @type {(change: Change) => void}
   */
  advance() {
    throw new Error('abstract');
  }

  get position() {
    return this.positionOf(this.scope);
  }

  /** @param {{source?: string, key?: string}} event */
  positionAt({ source = '', key = '' }) {
    return this.positionOf({ name: source, keyPrefix: key, isList: false });
  }

  /** Whether the device has events that are not in memory yet. */
  get isBehind() {
    if (!this.hasRead || this.reading || this.isStale || (this.#retryTimer && this.position < 0)) return true;
    for (const { events, followsEvents } of this.#deferred.values())
      if (followsEvents || events.length > 0) return true;
    return false;
  }

  /** @param {Update} update */
  notify(update = {}) {
    for (const reader of this.readers) reader(update);
  }

  /** @param {Own[]} sent */
  addSent(sent) {
    const lacking = [...this.sent, ...sent].filter(
      ({ event, at }) => this.scope.selects(event) && at > this.positionAt(event),
    );
    this.sent = [...new Map(lacking.map((own) => [own.id, own])).values()];
  }

  /**
   * Reads a part from the store, unless it reaches that position in another way.
   * @param {Scope} part
   */
  reread(part = this.scope, position = ALWAYS) {
    if (this.positionOf(part) >= position) return;
    this.#toRead.set(part.id, { part, position: Math.max(position, this.#toRead.get(part.id)?.position ?? 0) });
    this.reading ??= this.#readAll();
    this.deps.reporter.changed();
  }

  async #readAll() {
    await null; // a view that is closed at once reads nothing
    for (const [id, { part, position }] of this.#toRead) {
      if (this.readers.size === 0) break;
      this.#toRead.delete(id);
      if (this.positionOf(part) < position) await this.#read(part).catch((error) => this.#retryRead(error));
      this.hasRead ||= this.#toRead.get(id)?.position !== ALWAYS;
    }
    this.reading = undefined;
    this.notify({ sent: this.sent });
    this.deps.onRead(this);
  }

  /** @param {unknown} error */
  #retryRead(error) {
    this.deps.reporter.storeFailed(error);
    this.#retryTimer ??= setTimeout(() => {
      this.#retryTimer = undefined;
      if (!this.deps.signal.aborted) this.reread();
    }, this.#backoff.next());
    this.#retryTimer.unref?.();
  }

  /** @param {Scope} part */
  async #read(part) {
    const epoch = this.#epoch;
    await this.deps.writes.settled(part);
    const { logIdentity, sent, install } = await this.read(part);
    if (epoch !== this.#epoch) return this.reread(part);
    // Unless one of the two has yet to learn of any log, a reset is on its way.
    if (logIdentity !== null && ![null, logIdentity].includes(this.deps.log.logIdentity)) return;
    this.addSent(sent);
    install();
    this.notify({ sent: this.sent });
    this.applyDeferred();
  }

  /** @param {Change} change of any scope */
  apply({ scope, from, to, events, followsEvents }) {
    const part = this.scope.intersect(scope);
    if (part === undefined || to <= this.positionOf(part)) return;
    const change = { scope: part, from, to, events: events.filter(part.needs), followsEvents };
    if (this.isStale || from > this.positionOf(part)) return this.#defer(change);
    this.advance(change);
    this.applyDeferred();
  }

  /** @param {Change} change */
  #defer(change) {
    const earlier = this.#deferred.get(change.scope.id);
    if (earlier && change.to <= earlier.to) return;
    if (earlier && change.from <= earlier.to && earlier.events.length < LIMITS.listReplay) {
      for (const event of change.events) if (event.position > earlier.to) earlier.events.push(event);
      earlier.to = change.to;
    } else {
      this.#deferred.set(change.scope.id, change);
      this.reread(change.scope, change.from);
    }
    this.deps.reporter.changed();
  }

  applyDeferred() {
    for (const [id, change] of this.#deferred) {
      const position = this.positionOf(change.scope);
      if (this.isStale || change.from > position) continue;
      this.#deferred.delete(id);
      if (change.to > position) this.advance(change);
      this.deps.reporter.changed();
    }
  }

  /**
   * Forgets what was on its way for some sources, and tells the readers.
   * @param {Update & {isVoid: (source: string) => boolean}} update
   */
  invalidate(update) {
    this.#epoch++;
    for (const [id, { scope }] of this.#deferred) if (update.isVoid(scope.name)) this.#deferred.delete(id);
    this.sent = this.sent.filter(({ event }) => !update.isVoid(event.source));
    this.notify(update);
  }
}

export { OpenScope };
