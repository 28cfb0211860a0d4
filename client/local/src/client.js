// @ts-check
import { asVarveError, closedError } from './errors.js';
import { LIMITS } from './limits.js';
import { messageHandlers } from './message-handlers.js';
import { Parts } from './parts.js';
import { unsentError } from './store/places.js';
import { SleepWatch } from './tabs/sleep-watch.js';
import { Tab } from './tabs/tab.js';
/** @import { VarveError } from './errors.js' */
/** @import { ClientOptions } from './parts.js' */

/** The life of one open store in one tab: its start, sleep, sign-out and end. */
class Client {
  #beginClosing = new AbortController();
  /** Aborted once a closing client has stored its last writes. */
  #stop = new AbortController();
  /** @type {Promise<void> | undefined} */
  #closing;
  /** @type {Record<string, (message: any) => unknown>} */
  #handlers;
  #sleep;
  /** @type {Promise<void> | undefined} */
  #resigned;

  /** @param {ClientOptions} options */
  constructor(options) {
    this.options = options;
    const { signal } = this.#stop;
    const tab = new Tab(options.store.shared ? options.name : undefined, (message, isOwn) => {
      // After a sign-out, the channel carries the next user's events. A newer tab may send unknown kinds.
      if (!(isOwn ? signal.aborted : this.#closing)) this.#handlers[message.t]?.(message);
    });
    this.parts = new Parts(options, {
      tab,
      closing: this.#beginClosing.signal,
      signal,
      requireWritable: () => this.requireWritable(),
    });
    this.#handlers = messageHandlers(this.parts, {
      users: options.users,
      heardLeader: () => this.#sleep.heardLeader(),
      closeWith: (error) => this.#closeWith(error),
    });
    this.#sleep = new SleepWatch({
      isAside: () => tab.isSuspended,
      leads: () => tab.leads,
      askLeader: () => tab.post({ t: 'hi', runs: true }),
      takeOver: () => tab.takeOver(),
      awake: (atMostEveryMs = LIMITS.renewMs) => this.#awake(atMostEveryMs),
      online: () => this.parts.connection.retryAll(),
      offline: () => this.parts.connection.abortRequests(),
      putAside: () => this.#suspend(),
      comeBack: () => this.#resume(),
    });
  }

  async start() {
    const { store, insecure } = this.options;
    const { reporter, keep, grants } = this.parts;
    store.onScrubError = reporter.storeFailed;
    if (insecure) reporter.notify(insecure);
    else await this.#startSync();
    if (keep.prefixes.length > 0) grants.follow();
    grants.run();
    return this;
  }

  async #startSync() {
    const { tab, writes, outbox, grants, times } = this.parts;
    const { users } = this.options;
    writes.migrate();
    this.parts.cleanup.start();
    // Listen first, so that nothing is missed between the read and the first message.
    tab.connect();
    await outbox.reload();
    await Promise.all([grants.readCache(), times.load()]);
    if (this.#closing) return;
    this.#sleep.start();
    this.#join();
    if (users === undefined) return;
    users.onClaimed = () => tab.post({ t: 'claimed' });
    users.onOtherUser = (error) => this.#closeWith(error);
    if (users.isClaimed) users.onClaimed();
  }

  #join() {
    const { tab, sync, reporter } = this.parts;
    tab.join(
      (signal) => sync.lead(signal),
      (error) => reporter.report(asVarveError(error, 'INTERNAL', 'this tab cannot lead')),
    );
  }

  /**
   * Connections may have died silently, and messages may be lost.
   * @param {number} atMostEveryMs
   */
  #awake(atMostEveryMs) {
    const { tab, connection, outbox, subscriptions, replica, keep } = this.parts;
    this.#sleep.reset();
    connection.renew(atMostEveryMs);
    tab.post({ t: 'awake', atMostEveryMs });
    tab.post({ t: 'hi' });
    outbox.reload();
    // A tab that may only have been busy has missed no message, and reading everything would keep it busy.
    if (atMostEveryMs < LIMITS.renewSlowMs && keep.prefixes.length > 0) replica.reread();
    // A kept prefix notices a gap in the stream by itself, without a request for each.
    subscriptions.catchUp(subscriptions.all.filter(({ isKept }) => !isKept));
  }

  /** A page that holds a lock is not admitted to the back/forward cache. */
  #suspend() {
    const { tab, writes, connection, times } = this.parts;
    writes.flush();
    times.save();
    tab.isSuspended = true;
    this.#resigned = tab.resign();
    connection.abortRequests();
    tab.leave();
  }

  async #resume() {
    const { tab } = this.parts;
    await this.#resigned;
    // This page has missed any message about a sign-out.
    await this.options.store.buffer().catch(({ code }) => code === 'STORE_LOST' && tab.emit({ t: 'signed-out' }));
    if (this.#closing || !tab.isSuspended) return;
    tab.isSuspended = false;
    tab.connect();
    this.#join();
    this.#awake(0);
  }

  requireOpen() {
    if (this.#closing) throw closedError();
  }

  requireWritable() {
    if (this.options.insecure) throw this.options.insecure;
    this.requireOpen();
  }

  async signOut({ discardUnsent = false } = {}) {
    const { tab, appends, outbox } = this.parts;
    this.requireWritable();
    if (!discardUnsent) await this.options.users?.checkFormerLogins();
    await appends.storing;
    const { pending, rejected } = outbox.counts;
    if (pending + rejected > 0 && !discardUnsent) throw unsentError(pending + rejected);
    tab.post({ t: 'signed-out' });
    // Close first, or a request in flight would sign in again.
    await this.#leave();
    await this.options.gateway.signOut();
    await this.options.onSignOut?.(discardUnsent);
  }

  /** @param {VarveError} error */
  #closeWith(error) {
    if (this.#closing) return;
    const { status, reporter } = this.parts;
    status.closedBy = error;
    status.changed();
    this.#leave();
    reporter.notify(error);
  }

  /** Closes the client and empties its views, because their user has left. */
  #leave() {
    const closing = this.close();
    this.parts.views.clear();
    return closing;
  }

  close() {
    return (this.#closing ??= this.#close());
  }

  async #close() {
    const { tab, connection, intents, outbox, appends, writes, views, verdicts, keep, feeds, status } = this.parts;
    const { store, gateway, onClose } = this.options;
    this.#beginClosing.abort();
    verdicts.close();
    await appends.storing;
    await writes.flush();
    this.#stop.abort();
    const timesSaved = this.parts.times.save();
    for (const view of views.all) views.close(view);
    for (const part of [keep, feeds, gateway]) part?.close();
    this.#sleep.stop();
    const resigned = tab.resign();
    connection.abortRequests();
    await resigned;
    await intents.close();
    tab.leave();
    await outbox.reloading;
    await timesSaved;
    status.changed();
    await store.close();
    await onClose?.();
  }
}

export { Client };
