// @ts-check
import { plainError, refusesSource } from '../errors.js';
import { isOwnType, NOTICE } from '../events/own-types.js';
import { decidedFor } from '../events/intent-record.js';
import { LIMITS } from '../limits.js';
import { NOT_LOADED } from '../store/coverage.js';
import { Wakeup } from '../waiting.js';
import { ExpiryChecks } from './expiry-checks.js';
import { mayBeTooLarge } from './pace.js';
/** @import { Client } from '../client.js' */
/** @import { VarveError } from '../errors.js' */
/** @import { Scope } from '../events/scope.js' */

/**
 * @typedef {{source: string, upToVersion: number}} Expired
 *
 * @typedef {object} Sink where a subscription delivers
 * @property {Scope} scope
 * @property {boolean} [needsHistory] it loads all events, not the newest per key
 * @property {boolean} [isBackground] nobody waits for it
 * @property {() => {add: (events: any[]) => unknown, finish: (position: number, isCurrent: () => boolean) => unknown}} beginLoad
 * @property {(events: any[], from: number, to: number) => void} apply
 * @property {number} oldestPosition no event that it holds is older; Infinity if it has none
 * @property {(expired: Expired[]) => void | Promise<void>} dropExpired
 * @property {() => void} changed `caughtUp`, `loaded` or `error` has changed
 */

/** Delivers one scope of the log: a first load, then pages up to the head, then its part of the browser's stream. */
class Subscription {
  #client;
  #sink;
  /** Incremented whenever the responses in flight become obsolete. */
  #epoch = 0;
  #isPaused = true;
  #isCatchingUp = false;
  /** The log is known to reach this position. */
  #head = 0;
  /** @type {{target: ReturnType<Sink['beginLoad']>, count: number, head?: number, last?: any} | undefined} survives a failed page */
  #load;
  #pageEvents = Number(LIMITS.pageEvents);
  /** Set only once a gateway has reported missing events, because an older one rejects the parameter. */
  #skipsMissing = false;
  #wake = new Wakeup();
  #closed = new AbortController();
  /** Negative until the sink is loaded. */
  position = NOT_LOADED;
  caughtUp = false;
  /** It requests nothing, because others sync its scope. */
  isPassive = false;
  /** @type {{code: string} | undefined} */
  error;

  /**
   * Starts paused.
   * @param {Client} client
   * @param {Sink} sink
   */
  constructor(client, sink) {
    this.#client = client;
    this.#sink = sink;
    this.scope = sink.scope;
    this.isBackground = sink.isBackground ?? false;
    this.expiry = new ExpiryChecks(client, this, sink);
    this.expiry.run(this.#closed.signal);
    client.subscriptions.add(this);
  }

  get isClosed() {
    return this.#closed.signal.aborted;
  }

  get isLive() {
    return !this.#isPaused && !this.#isCatchingUp && this.position >= 0;
  }

  get isLoading() {
    return this.#load !== undefined;
  }

  /** @param {boolean} isPassive */
  setPassive(isPassive) {
    if (isPassive === this.isPassive) return;
    this.isPassive = isPassive;
    this.error = undefined;
    if (!this.#isPaused) this.pause()(this.position);
    this.#client.subscriptions.announce();
  }

  /** There may be hundreds of kept prefixes, so they wait while one of them retries. */
  get #mayRead() {
    const { connection, subscriptions } = this.#client;
    const waits = this.isBackground && !this.error && subscriptions.all.some(({ isBackground, error }) => isBackground && error && !refusesSource(error));
    return !this.#isPaused && !this.isPassive && connection.mayPull && !waits;
  }

  get loaded() {
    return this.#load?.count ?? 0;
  }

  close() {
    this.#epoch++;
    this.#closed.abort();
    this.#client.subscriptions.delete(this);
  }

  wake() {
    this.#wake.raise();
  }

  /** Returns the function that resumes from a position, with events up to at least `head`. A later pause or reload voids it. */
  pause() {
    const epoch = ++this.#epoch;
    this.#isPaused = true;
    this.#load = undefined;
    this.caughtUp = false;
    return (/** @type {number} */ position, head = 0, viaStream = false) => {
      if (epoch !== this.#epoch) return;
      this.#isPaused = false;
      this.position = position;
      this.#head = Math.max(this.#head, head);
      this.wake();
      if (!viaStream || !this.isLive) return void this.catchUp();
      // From here on, the stream's state says whether it is current.
      this.caughtUp = true;
      this.#client.subscriptions.announce();
      this.expiry.checkNow();
    };
  }

  /** Loads the scope again, because the sink has events that are gone. */
  reload() {
    this.pause()(NOT_LOADED, this.position);
  }

  /** Loads the scope again, because the log has been replaced. */
  rebase() {
    this.#head = 0;
    this.pause()(NOT_LOADED);
  }

  /** @param {{from: number, to: number, events: any[], caughtUp: boolean}} chunk of the stream */
  receive({ from, to, events, caughtUp }) {
    this.#head = Math.max(this.#head, to);
    if (this.#isPaused || from > this.position) return void this.catchUp();
    this.#deliver(events, to);
    if (caughtUp && this.isLive) this.caughtUp = true;
    this.#sink.changed();
  }

  /** @type {(events: any[], to: number) => void} */
  #deliver(events, to) {
    const from = this.position;
    if (to <= from) return;
    const fresh = events.filter((event) => event.position > from && this.scope.needs(event));
    this.#observe(fresh);
    this.position = to;
    this.#sink.apply(fresh, from, to);
  }

  /** @param {any[]} events */
  #observe(events) {
    const { intents, verdicts, outbox, replica, store, connection: { logIdentity } } = this.#client;
    // The other sinks pass all their events to the replica.
    const notices = this.#sink.needsHistory ? events.filter(({ type }) => type === NOTICE) : [];
    if (notices.length > 0) replica.flush().then(() => replica.run(() => store.replica.erase(logIdentity, notices)));
    if (events.length > 0) for (const observer of [intents, verdicts, outbox]) observer.pulled(events);
  }

  /** Reads up to the head, retrying until that succeeds. */
  async catchUp() {
    const { connection, subscriptions, status } = this.#client;
    const { signal } = this.#closed;
    this.caughtUp = false;
    this.#sink.changed();
    status.changed();
    if (this.#isCatchingUp) return;
    this.#isCatchingUp = true;
    await null; // the sink may be in the middle of a delivery
    const backoff = connection.backoff();
    while (!signal.aborted && !this.caughtUp) {
      if (!this.#mayRead) {
        if (this.isBackground) subscriptions.announce();
        await this.#wake.wait(signal);
        continue;
      }
      const epoch = this.#epoch;
      const isCurrent = () => epoch === this.#epoch;
      const read = async () => this.#mayRead && (this.position < 0 ? this.#loadAll(isCurrent) : this.#readPages(isCurrent)).then(() => true);
      try {
        const hasRead = await (this.isBackground ? subscriptions.background.run(read) : read());
        if (!hasRead || !isCurrent()) continue;
        if (this.error && this.isBackground) connection.retryReads();
        this.error = undefined;
        this.caughtUp = this.position >= this.#head;
        this.#sink.changed();
      } catch (/** @type {any} */ error) {
        if (isCurrent() && this.#failed(error)) await this.#wake.wait(signal, connection.delayAfter(error, backoff));
      }
    }
    this.#isCatchingUp = false;
    // Hundreds of kept prefixes join the stream together.
    if (!this.isBackground || !subscriptions.background.hasWaiting) subscriptions.announce();
  }

  /**
   * Returns whether to back off.
   * @param {VarveError} error
   */
  #failed(error) {
    const { status, login, subscriptions } = this.#client;
    if (error.code === 'ABORTED') return false;
    if (error.code === 'EVENTS_MISSING') {
      this.#skipsMissing = true;
      this.reload();
      return false;
    }
    if (mayBeTooLarge(error)) this.#pageEvents = Math.ceil(this.#pageEvents / 2);
    else if (error.code !== 'QUOTA_EXCEEDED') this.#load = undefined;
    const isNew = (this.isBackground ? subscriptions.all : [this]).every((other) => other.error?.code !== error.code);
    this.error = plainError(error);
    if (isNew) status.notify(error);
    if (this.isBackground && refusesSource(error)) for (const other of subscriptions.all) if (!other.error) other.wake();
    if (isNew && error.code === 'PERMISSION_DENIED') login.denied();
    this.#sink.changed();
    subscriptions.announce();
    return true;
  }

  /** @param {() => boolean} isCurrent */
  async #loadAll(isCurrent) {
    if (!isCurrent()) return;
    const load = (this.#load ??= { target: this.#sink.beginLoad(), count: 0 });
    while (load.last?.more !== false) {
      const { asOf, lastSource, lastKey, next = 0 } = load.last ?? {};
      const { events, ...page } = this.#sink.needsHistory
        ? await this.#pullEvents({ after: next, missing: this.#skipsMissing || undefined })
        : await this.#pull('/v1/latest', { ...this.scope.latest, asOf, afterSource: lastSource, afterKey: lastKey });
      if (!isCurrent()) return;
      this.#observe(events);
      // An earlier page may have had what was erased since.
      const head = (load.head ??= page.head);
      if (events.some(({ type, position }) => type === NOTICE && position > head)) return this.reload();
      // A later page may be newer than the snapshot. Its events for an own intent come again, and replace the intent then.
      await load.target.add(events.filter((event) => !isOwnType(event) && !(event.position > page.asOf && this.#client.intents.records.has(decidedFor(event) ?? ''))));
      if (!isCurrent()) return;
      load.last = page;
      load.count += events.length;
      if (page.more) this.#sink.changed();
    }
    const position = load.last.asOf ?? load.last.next;
    this.#load = undefined;
    await load.target.finish(position, isCurrent);
    if (isCurrent()) this.position = position;
  }

  /** @param {() => boolean} isCurrent */
  async #readPages(isCurrent) {
    for (let more = true, replayed = 0; more && isCurrent(); ) {
      if (this.scope.isList && replayed >= LIMITS.listReplay) return this.reload();
      const page = await this.#pullEvents({ after: this.position });
      if (!isCurrent()) return;
      this.#deliver(page.events, page.next);
      this.#sink.changed();
      more = page.more;
      replayed += page.events.length;
      // Backpressure: kept events must not pile up in memory.
      if (this.isBackground && page.events.length > 0) await this.#client.replica.settled(this.scope);
    }
    this.expiry.checkNow();
  }

  /** @type {(parameters: object) => Promise<Page>} */
  async #pullEvents(parameters) {
    const { keyPrefix, events, needs } = this.scope;
    const page = await this.#client.gateway.preferring(keyPrefix === '' ? {} : { keyPrefix }, (/** @type {object} */ optional) => this.#pull('/v1/events', { ...events, ...parameters, ...optional }));
    return { ...page, events: page.events.filter(needs) };
  }

  /** @type {(path: string, parameters: object) => Promise<Page>} */
  async #pull(path, parameters) {
    const atLeast = Math.max(this.#head, this.position) || undefined;
    const page = await this.#client.connection.pull(path, { ...parameters, limit: this.#pageEvents, consistency: 'local', atLeast }, this.#closed.signal);
    this.#pageEvents = Math.min(LIMITS.pageEvents, Math.ceil(this.#pageEvents * 1.25));
    return page;
  }
}

/** @typedef {{events: any[], more: boolean, head: number, next: number, asOf: number}} Page */

export { Subscription };
