// @ts-check
import { refusesSource } from '../errors.js';
import { coalesced } from '../listeners.js';
import { isUnder, Scope } from '../events/scope.js';
import { TaskQueue } from '../task-queue.js';
/** @import { Client } from '../client.js' */
/** @import { Own } from '../events/own-event.js' */
/** @import { Subscription } from './subscription.js' */

/** Leaves half of HTTP/1.1's six connections to the stream, pushes and open views. */
const BACKGROUND_REQUESTS = 3;

/** This tab's subscriptions. It announces them to the leading tab, and hands them the stream's chunks. */
class Subscriptions {
  #client;
  /** @type {Set<Subscription>} */
  #all = new Set();
  background = new TaskQueue(BACKGROUND_REQUESTS);
  expiryChecks = new TaskQueue(BACKGROUND_REQUESTS);

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    const { tab, connection } = client;
    tab.on('pulled', (chunk) => {
      if (chunk.logIdentity === connection.logIdentity) for (const subscription of this.#of(chunk.sources)) subscription.receive(chunk);
    });
    tab.on('refused', ({ sources }) => this.catchUp(this.#of(sources)));
    tab.on('reconnected', () => this.#all.forEach(({ expiry }) => expiry.checkNow()));
    tab.on('who', this.announce);
    for (const type of ['reset', 'rebase']) tab.on(type, () => this.#all.forEach((subscription) => subscription.rebase()));
  }

  get all() {
    return [...this.#all];
  }

  /** @param {Subscription} subscription */
  add(subscription) {
    this.#all.add(subscription);
    this.#client.status.changed();
  }

  /** @param {Subscription} subscription */
  delete(subscription) {
    this.#all.delete(subscription);
    if (subscription.isBackground && subscription.error) this.#client.connection.retryReads();
    this.#client.replica.flushSoon();
    this.announce();
  }

  /** @param {string[]} ids of scopes */
  #of(ids) {
    const wanted = new Set(ids);
    return this.all.filter(({ scope }) => wanted.has(scope.id));
  }

  /** Those that have yet to catch up, and can. */
  get behind() {
    return this.all.filter(({ caughtUp, isPassive, error }) => !caughtUp && !isPassive && !refusesSource(error));
  }

  /**
   * Whether a subscription has yet to deliver the log's copy of an own event.
   * @param {Own} own
   */
  awaits({ event, at }) {
    return this.all.some(({ scope, position, isPassive, error }) => position < at && !isPassive && scope.selects(event) && !refusesSource(error)) && isUnder(this.#client.grants.readable ?? [''], event.source);
  }

  catchUp(subscriptions = this.all) {
    for (const subscription of subscriptions) subscription.catchUp();
    this.announce();
  }

  announce = coalesced(() => {
    const { tab, sync, status } = this.#client;
    /** @type {Map<string, number>} */
    const lowest = new Map();
    for (const { isLive, scope, position } of this.#all) if (isLive) lowest.set(scope.id, Math.min(position, lowest.get(scope.id) ?? Infinity));
    const scopes = [...lowest];
    // The first releases read only `sources`, and know only whole ones.
    const message = { t: 'open', tab: tab.id, scopes, sources: scopes.filter(([id]) => Scope.of(id).isWholeSource) };
    if (sync.leads) tab.emit(message);
    else tab.post(message);
    status.changed();
  });
}

export { Subscriptions };
