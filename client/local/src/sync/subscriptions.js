// @ts-check
import { refusesSource } from '../errors.js';
import { coalesced } from '../listeners.js';
import { TaskQueue } from '../task-queue.js';
import { Subscription } from './subscription.js';
/** @import { Own } from '../events/own-event.js' */
/** @import { Intents } from '../intents/intents.js' */
/** @import { Replica } from '../replica/replica.js' */
/** @import { WriteQueue } from '../replica/write-queue.js' */
/** @import { Store } from '../store/store.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Tab } from '../tabs/tab.js' */
/** @import { Connection } from './connection.js' */
/** @import { Retirement } from './retirement.js' */
/** @import { Sink, SubscriptionDeps } from './subscription.js' */

/**
 * @typedef {object} SinkDeps
 * @property {Subscriptions} subscriptions
 * @property {Connection} connection
 * @property {Store} store
 * @property {WriteQueue} writes
 * @property {Replica} replica
 * @property {Intents} intents
 * @property {Retirement} retirement
 * @property {Tab} tab
 * @property {Reporter} reporter
 */

/** Leaves half of HTTP/1.1's six connections to the stream, pushes and open views. */
const BACKGROUND_REQUESTS = 3;

/** Browsers fail requests beyond about a thousand, and a push waits behind those that are queued there. */
const FOREGROUND_REQUESTS = 32;

/** This tab's subscriptions. It announces them to the leading tab, and hands them the stream's chunks. */
class Subscriptions {
  #deps;
  /** @type {Set<Subscription>} */
  #all = new Set();
  #foreground = new TaskQueue(FOREGROUND_REQUESTS);
  #background = new TaskQueue(BACKGROUND_REQUESTS);
  expiryChecks = new TaskQueue(BACKGROUND_REQUESTS);
  /** @type {Set<string>} the ids of the scopes that feed this tab's views */
  viewed = new Set();
  /** @type {Set<string>} the ids of the scopes that the stream has no capacity for */
  leftOut = new Set();
  isAnnouncing = false;

  /** @param {Omit<SubscriptionDeps, 'subscriptions'> & {tab: Tab, writes: WriteQueue}} deps */
  constructor(deps) {
    this.#deps = deps;
    this.observe = deps.observe;
    deps.connection.onRetryReads.add(() => this.#all.forEach((subscription) => subscription.wake()));
  }

  get all() {
    return [...this.#all];
  }

  /**
   * The subscription starts paused.
   * @type {(sink: Sink) => Subscription}
   */
  subscribe(sink) {
    const subscription = new Subscription({ ...this.#deps, subscriptions: this }, sink);
    this.#all.add(subscription);
    this.#deps.reporter.changed();
    return subscription;
  }

  /** @param {Subscription} subscription */
  delete(subscription) {
    this.#all.delete(subscription);
    if (subscription.isKept && subscription.error) this.#deps.connection.retryReads();
    this.#deps.writes.flushSoon();
    this.announce();
  }

  /** @type {<T>(subscription: Subscription, read: () => Promise<T>) => Promise<T>} */
  schedule({ isKept, scope }, read) {
    return isKept ? this.#background.run(read, () => this.viewed.has(scope.id)) : this.#foreground.run(read);
  }

  get hasKeptWaiting() {
    return this.#background.hasWaiting;
  }

  /** @param {string[]} ids of scopes */
  of(ids) {
    const wanted = new Set(ids);
    return this.all.filter(({ scope }) => wanted.has(scope.id));
  }

  /** Those that have yet to catch up, and can. */
  get behind() {
    return this.all.filter(({ caughtUp, error }) => !caughtUp && !refusesSource(error));
  }

  /**
   * Whether a subscription has yet to deliver the log's copy of an own event.
   * @param {Own} own
   */
  awaits({ event, at }) {
    return this.all.some(
      ({ scope, position, error }) =>
        position < at && scope.selects(event) && !refusesSource(error) && !this.leftOut.has(scope.id),
    );
  }

  /** @param {Subscription[]} subscriptions */
  catchUp(subscriptions) {
    for (const subscription of subscriptions) subscription.catchUp();
    this.announce();
  }

  announce() {
    this.isAnnouncing = true;
    this.#announce();
  }

  #announce = coalesced(() => {
    const { tab, reporter } = this.#deps;
    this.isAnnouncing = false;
    /** @type {Map<string, number>} */
    const lowest = new Map();
    for (const { caughtUp, scope, position } of this.#all)
      if (caughtUp) lowest.set(scope.id, Math.min(position, lowest.get(scope.id) ?? Infinity));
    tab[tab.leads ? 'emit' : 'post']({ t: 'open', tab: tab.id, scopes: [...lowest], viewed: [...this.viewed] });
    reporter.changed();
  });
}

export { Subscriptions };
