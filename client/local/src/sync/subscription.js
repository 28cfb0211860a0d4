// @ts-check
import { plainError, refusesSource } from '../errors.js';
import { MISSING, NOTICE } from '../events/own-types.js';
import { LIMITS } from '../limits.js';
import { NOT_LOADED } from '../store/coverage.js';
import { Wakeup } from '../waiting.js';
import { ExpiryChecks } from './expiry-checks.js';
import { mayBeTooLarge } from './pace.js';
/** @import { VarveError } from '../errors.js' */
/** @import { Expired, LogEvent } from '../events/own-types.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { DEFAULT_TIMING } from '../limits.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { Chunk, PlainError } from '../tabs/messages.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Connection } from './connection.js' */
/** @import { Subscriptions } from './subscriptions.js' */

/**
 * @typedef {object} SubscriptionDeps
 * @property {Connection} connection
 * @property {Reporter} reporter
 * @property {Subscriptions} subscriptions
 * @property {typeof DEFAULT_TIMING} timing
 * @property {(events: LogEvent[]) => void} observe gets the log's events before any sink
 * @property {() => void} onDenied
 * @property {(scope: Scope) => void} onProgress a subscription has loaded, failed, recovered or fallen far behind
 *
 * @typedef {object} Sink where a subscription delivers
 * @property {Scope} scope
 * @property {boolean} [needsHistory] it loads all events, not the newest per key
 * @property {boolean} [isKept] it syncs for the option `keep`
 * @property {number | undefined} [historyPosition] it keeps all events, and needs those from here on, without the expired ones
 * @property {() => Load} beginLoad
 * @property {(change: Change) => void} apply
 * @property {() => void} [invalidate] it may hold events that are gone, and will be loaded again
 * @property {() => Promise<void>} [backpressure] resolves once it can take another page
 * @property {() => void} rebase the log has been replaced
 * @property {number | undefined} oldestPosition no event that it holds is older; undefined if it has none
 * @property {(expired: Expired[]) => void | Promise<void>} dropExpired
 * @property {() => void} changed `caughtUp`, `loaded` or `error` has changed
 *
 * @typedef {'paused' | 'reading' | 'resumed' | 'current'} Phase it is `reading` pages until it is `current`. A `resumed` one
 *   has read none, because the stream is to bring what it has missed
 *
 * @typedef {{add: (events: LogEvent[], asOf: number) => unknown, finish: (position: number) => unknown}} Load
 */

/** A subscription that needs more pages than this to catch up is far behind. */
const FEW_PAGES = 4;

/** Delivers one scope of the log: a first load, then pages up to the head, then its part of the browser's stream. */
class Subscription {
  #deps;
  #sink;
  /** Incremented whenever the responses in flight become obsolete. */
  #epoch = 0;
  #isLoopRunning = false;
  /** The log is known to reach this position. */
  #head = 0;
  /** @type {{target: Load, count: number, head?: number, last?: any} | undefined} survives a failed page */
  #load;
  /** The pages that more have followed, and the events after the first load, since it was last current. */
  #pages = 0;
  #replayed = 0;
  #pageEvents = Number(LIMITS.pageEvents);
  /** Set once the gateway has reported missing events. */
  #skipsMissing = false;
  #wake = new Wakeup();
  #closed = new AbortController();
  /** Negative until the sink is loaded. */
  position = NOT_LOADED;
  /** @type {Phase} */
  phase = 'paused';
  /** @type {PlainError | undefined} */
  error;

  /**
   * Starts paused.
   * @param {SubscriptionDeps} deps
   * @param {Sink} sink
   */
  constructor(deps, sink) {
    this.#deps = deps;
    this.#sink = sink;
    this.scope = sink.scope;
    this.isKept = sink.isKept ?? false;
    this.expiry = new ExpiryChecks(deps, this, sink);
    this.expiry.run(this.#closed.signal);
  }

  get isClosed() {
    return this.#closed.signal.aborted;
  }

  /** Whether it leaves the rest to the stream. */
  get caughtUp() {
    return this.phase === 'resumed' || this.phase === 'current';
  }

  /** There may be hundreds of kept prefixes, so they wait while one of them retries. */
  get #mayRead() {
    const { connection, subscriptions } = this.#deps;
    const waits =
      this.isKept &&
      !this.error &&
      subscriptions.all.some(({ isKept, error }) => isKept && error && !refusesSource(error));
    return this.phase !== 'paused' && connection.mayPull && !waits;
  }

  get #keepsHistory() {
    return this.#sink.historyPosition !== undefined;
  }

  get loaded() {
    return this.#load?.count ?? (this.isFarBehind && this.#keepsHistory ? this.#replayed : 0);
  }

  get isFarBehind() {
    return this.#pages >= FEW_PAGES;
  }

  close() {
    this.#epoch++;
    this.#closed.abort();
    this.#deps.subscriptions.delete(this);
  }

  wake() {
    this.#wake.raise();
  }

  /** Returns the function that resumes from a position, with events up to at least `head`. A later pause or reload voids it. */
  pause() {
    const epoch = ++this.#epoch;
    this.phase = 'paused';
    this.#load = undefined;
    return (/** @type {number} */ position, head = 0, viaStream = false) => {
      if (epoch !== this.#epoch) return;
      this.phase = 'reading';
      this.position = position;
      this.#head = Math.max(this.#head, head);
      this.wake();
      if (!viaStream || this.#isLoopRunning || position < 0) return void this.catchUp();
      this.phase = 'resumed';
      this.#deps.subscriptions.announce();
      this.expiry.checkNow();
    };
  }

  /** Loads the scope again, because the sink has events that are gone. */
  reload() {
    this.#sink.invalidate?.();
    this.pause()(NOT_LOADED, this.position);
  }

  /** Loads the scope again, because the log has been replaced. */
  rebase() {
    this.#head = 0;
    this.#sink.rebase();
    this.pause()(NOT_LOADED);
  }

  /** @param {Chunk} chunk */
  receive({ from, to, events }) {
    this.#head = Math.max(this.#head, to);
    if (this.phase === 'paused' || from > this.position) this.catchUp();
    else this.#deliver(events, to);
  }

  /** @type {(events: LogEvent[], to: number) => void} */
  #deliver(events, to) {
    const from = this.position;
    // Position 0 of an empty log is news to a sink that has stored nothing.
    if (to <= from && to + from > 0) return;
    const fresh = events.filter((event) => event.position > from && this.scope.needs(event));
    this.#deps.observe(fresh);
    this.position = to;
    this.#sink.apply({ scope: this.scope, from, to, events: fresh });
  }

  /** Reads up to the head, retrying until that succeeds. */
  async catchUp() {
    const { connection, subscriptions, reporter } = this.#deps;
    const { signal } = this.#closed;
    if (this.caughtUp) this.phase = 'reading';
    this.#sink.changed();
    reporter.changed();
    if (this.#isLoopRunning) return;
    this.#isLoopRunning = true;
    await null; // the sink may be in the middle of a delivery
    const backoff = connection.backoff();
    while (!signal.aborted && !this.caughtUp) {
      if (!this.#mayRead) {
        if (this.isKept) subscriptions.announce();
        await this.#wake.wait(signal);
        continue;
      }
      const epoch = this.#epoch;
      const isCurrent = () => epoch === this.#epoch;
      const read = async () =>
        this.#mayRead && (this.position < 0 ? this.#loadAll(isCurrent) : this.#readPages(isCurrent)).then(() => true);
      try {
        const hasRead = await subscriptions.schedule(this, read);
        if (!hasRead || !isCurrent()) continue;
        if (this.error && this.isKept) connection.retryReads();
        this.error = undefined;
        if (this.position >= this.#head) [this.phase, this.#pages, this.#replayed] = ['current', 0, 0];
        this.#sink.changed();
        this.#deps.onProgress(this.scope);
      } catch (/** @type {any} */ error) {
        if (isCurrent() && this.#failed(error)) await this.#wake.wait(signal, connection.delayAfter(error, backoff));
      }
    }
    this.#isLoopRunning = false;
    // Hundreds of kept prefixes join the stream together.
    if (!this.isKept || !subscriptions.hasKeptWaiting) subscriptions.announce();
  }

  /**
   * Returns whether to back off.
   * @param {VarveError} error
   */
  #failed(error) {
    const { reporter, subscriptions, onDenied, onProgress } = this.#deps;
    if (error.code === 'ABORTED') return false;
    if (error.code === 'EVENTS_MISSING') {
      this.#skipsMissing = true;
      if (!this.#keepsHistory) this.reload();
      return false;
    }
    if (mayBeTooLarge(error)) this.#pageEvents = Math.ceil(this.#pageEvents / 2);
    else if (error.code !== 'QUOTA_EXCEEDED') this.#load = undefined;
    const isNew = (this.isKept ? subscriptions.all : [this]).every((other) => other.error?.code !== error.code);
    this.error = plainError(error);
    if (isNew) reporter.notify(error);
    if (this.isKept && refusesSource(error)) for (const other of subscriptions.all) if (!other.error) other.wake();
    if (isNew && error.code === 'PERMISSION_DENIED') onDenied();
    onProgress(this.scope);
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
      this.#deps.observe(events);
      // An earlier page may have had what was erased since.
      const head = (load.head ??= page.head);
      if (events.some(({ type, position }) => type === NOTICE && position > head)) return this.reload();
      await load.target.add(events, page.asOf);
      if (!isCurrent()) return;
      load.last = page;
      load.count += events.length;
      if (page.more) this.#sink.changed();
    }
    const position = load.last.asOf ?? load.last.next;
    this.#load = undefined;
    await load.target.finish(position);
    if (!isCurrent()) return;
    this.#head = Math.max(this.#head, position);
    this.position = Math.min(position, this.#sink.historyPosition ?? position);
    if (this.#keepsHistory) await this.#readPages(isCurrent);
  }

  /** @param {() => boolean} isCurrent */
  async #readPages(isCurrent) {
    let mayHoldExpired = this.#keepsHistory && this.position > 0;
    for (let more = true, replayed = 0; more && isCurrent();) {
      if (this.scope.isList && !this.#keepsHistory && replayed >= LIMITS.listReplay) return this.reload();
      const page = await this.#pullEvents({
        after: this.position,
        missing: (this.#skipsMissing && this.#keepsHistory) || undefined,
      });
      // What precedes a gap has probably expired too, and a history must not have a hole.
      if (mayHoldExpired && page.hasGap) {
        await this.expiry.check(this.#closed.signal);
        mayHoldExpired = false;
      }
      if (!isCurrent()) return;
      this.#deliver(page.events, page.next);
      more = page.more;
      replayed += page.events.length;
      this.#replayed += page.events.length;
      if (more && this.isFarBehind) this.#sink.changed();
      await this.#sink.backpressure?.();
    }
    this.expiry.checkNow();
  }

  /** @type {(parameters: object) => Promise<Page>} */
  async #pullEvents(parameters) {
    const { keyPrefix, events, needs } = this.scope;
    const page = await this.#pull('/v1/events', { ...events, ...parameters, keyPrefix: keyPrefix || undefined });
    const hasGap = page.events.some((/** @type {LogEvent} */ { type }) => type === MISSING);
    return { ...page, hasGap, events: page.events.filter(needs) };
  }

  /** @type {(path: string, parameters: object) => Promise<Page>} */
  async #pull(path, parameters) {
    const atLeast = Math.max(this.#head, this.position) || undefined;
    const page = await this.#deps.connection.pull(
      path,
      { ...parameters, limit: this.#pageEvents, consistency: 'local', atLeast },
      this.#closed.signal,
    );
    this.#pageEvents = Math.min(LIMITS.pageEvents, Math.ceil(this.#pageEvents * 1.25));
    if (page.more && ++this.#pages === FEW_PAGES) this.#deps.onProgress(this.scope);
    return page;
  }
}

/** @typedef {{events: LogEvent[], more: boolean, head: number, next: number, asOf: number, hasGap?: boolean}} Page */

export { Subscription };
