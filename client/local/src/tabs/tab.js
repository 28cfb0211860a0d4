// @ts-check
import { uuid } from '../runtime.js';
import { Alone, Tabs } from './tabs.js';
/** @import { LeaderState, Message } from './messages.js' */

/** This tab among the others: their messages, and its turn to lead. */
class Tab {
  #name;
  #handle;
  /** @type {Tabs | Alone} */
  #group = new Alone();
  #membership = new AbortController();
  /** @type {Promise<unknown> | undefined} */
  #leading;
  /** The page is unloading, or in the back/forward cache. */
  isSuspended = false;
  leads = false;
  /** @type {LeaderState} */
  leader = { offline: false, started: false, idle: false };

  /**
   * @param {string | undefined} name of the store, if other tabs may share it
   * @param {(message: Message, isOwn: boolean) => void} handle
   */
  constructor(name, handle) {
    this.#name = name;
    this.#handle = handle;
  }

  /** @returns {string} */
  get id() {
    return this.#group.id;
  }

  get isAlone() {
    return this.#name === undefined;
  }

  /**
   * Handles a message in this tab only.
   * @param {Message} message
   */
  emit(message) {
    this.#handle(message, true);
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

  connect() {
    if (!this.isAlone)
      this.#group = new Tabs(`varve:${this.#name}`, uuid(), (/** @type {Message} */ message) =>
        this.#handle(message, false),
      );
  }

  /**
   * Runs `lead` whenever it is this tab's turn.
   * @type {(lead: (signal: AbortSignal) => Promise<void>, onError: (error: unknown) => void) => void}
   */
  join(lead, onError) {
    this.#membership = new AbortController();
    this.post({ t: 'hi' });
    this.#leading = this.#group.lead(lead, this.#membership.signal).catch(onError);
  }

  /** Resolves once this tab's loops have ended. */
  async resign() {
    this.#membership.abort();
    await this.#leading;
  }

  leave() {
    this.post({ t: 'bye', tab: this.id });
    this.#group.close();
  }
}

export { Tab };
