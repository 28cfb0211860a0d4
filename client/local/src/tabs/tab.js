// @ts-check
import { getOrCreate } from '../collections.js';
import { asVarveError } from '../errors.js';
import { LIMITS } from '../limits.js';
import { uuid } from '../runtime.js';
import { SleepWatch } from './sleep-watch.js';
import { Alone, Tabs } from './tabs.js';
/** @import { Client } from '../client.js' */

/** @typedef {{t: string, [field: string]: any}} Message its format is shared with released tabs */

/** This tab among the others: their messages, its turn to lead, and its sleep and return. */
class Tab {
  #client;
  /** @type {Tabs | Alone} */
  #group = new Alone();
  /** @type {Map<string, ((message: any) => unknown)[]>} */
  #handlers = new Map();
  #membership = new AbortController();
  /** @type {Promise<unknown> | undefined} */
  #leading;
  #sleep;
  /** The page is unloading, or in the back/forward cache. */
  isSuspended = false;

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    this.#sleep = new SleepWatch({
      isAside: () => this.isSuspended,
      leads: () => client.sync.leads,
      askLeader: () => this.post({ t: 'hi', runs: true }),
      takeOver: () => this.takeOver(),
      awake: (atMostEveryMs = LIMITS.renewMs) => this.#awake(atMostEveryMs),
      online: () => client.connection.retryAll(),
      offline: () => client.connection.abortRequests(),
      putAside: () => this.#suspend(),
      comeBack: () => this.#resume(),
    });
    for (const type of ['sync', 'who']) this.on(type, () => this.#sleep.heardLeader());
  }

  /** @returns {string} */
  get id() {
    return this.#group.id;
  }

  /** @type {(type: string, handler: (message: any) => unknown) => void} */
  on(type, handler) {
    getOrCreate(this.#handlers, type, () => []).push(handler);
  }

  /**
   * Handles a message in this tab only.
   * @param {Message} message
   */
  emit(message) {
    if (!this.#client.signal.aborted) for (const handler of this.#handlers.get(message.t) ?? []) handler(message);
  }

  /**
   * Sends a message to the other tabs only.
   * @param {Message} message
   */
  post(message) {
    this.#group.post(message);
  }

  /** @param {Message} message */
  publish(message) {
    this.post(message);
    this.emit(message);
  }

  takeOver() {
    this.#group.takeOver();
  }

  /** @type {(id: string, gone: () => void) => void} */
  onGone(id, gone) {
    this.#group.onGone(id, gone);
  }

  async start() {
    // Listen first, so that nothing is missed between the read and the first message.
    this.#connect();
    await this.#client.outbox.reload();
    if (this.#client.isClosing) return;
    this.#sleep.start();
    this.#join();
  }

  #connect() {
    const { store, options } = this.#client;
    // After a sign-out, the channel carries the next user's events.
    if (store.shared) this.#group = new Tabs(`varve:${options.name}`, uuid(), (/** @type {Message} */ message) => this.#client.isClosing || this.emit(message));
  }

  #join() {
    const { sync, status } = this.#client;
    this.#membership = new AbortController();
    this.post({ t: 'hi' });
    this.#leading = this.#group.lead((/** @type {AbortSignal} */ signal) => sync.lead(signal), this.#membership.signal)
      .catch((/** @type {unknown} */ error) => status.report(asVarveError(error, 'INTERNAL', 'this tab cannot lead')));
  }

  /** Resolves once this tab's loops have ended. */
  async resign() {
    this.#sleep.stop();
    this.#membership.abort();
    this.#client.connection.abortRequests();
    await this.#leading;
  }

  leave() {
    this.post({ t: 'bye', tab: this.id });
    this.#group.close();
  }

  /**
   * Connections may have died silently, and messages may be lost.
   * @param {number} atMostEveryMs
   */
  #awake(atMostEveryMs) {
    const { connection, outbox, subscriptions, views } = this.#client;
    this.#sleep.reset();
    connection.renew(atMostEveryMs);
    this.post({ t: 'awake', atMostEveryMs });
    this.post({ t: 'hi' });
    outbox.reload();
    for (const view of views.all.filter(({ subscription }) => subscription.isPassive)) {
      view.invalidate();
      view.reread();
    }
    // A kept prefix notices a gap in the stream by itself, without a request for each.
    subscriptions.catchUp(subscriptions.all.filter(({ isBackground }) => !isBackground));
  }

  /** A page that holds a lock is not admitted to the back/forward cache. */
  #suspend() {
    this.#client.replica.flush();
    this.isSuspended = true;
    this.#membership.abort();
    this.#client.connection.abortRequests();
    this.leave();
  }

  async #resume() {
    const client = this.#client;
    await this.#leading;
    // This page has missed any message about a sign-out.
    await client.store.buffer().catch(({ code }) => code === 'STORE_LOST' && this.emit({ t: 'signed-out' }));
    if (client.isClosing || !this.isSuspended) return;
    this.isSuspended = false;
    this.#connect();
    this.#join();
    this.#awake(0);
  }
}

export { Tab };
