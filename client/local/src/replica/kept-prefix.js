// @ts-check
import { plainError } from '../errors.js';
import { LIMITS } from '../limits.js';
import { Subscription } from '../sync/subscription.js';
import { Scope } from '../events/scope.js';
/** @import { Client } from '../client.js' */
/** @import { Expired, Sink } from '../sync/subscription.js' */

const OLDEST_SCAN_INTERVAL_MS = 3_600_000;

/**
 * Syncs one prefix into the replica, and holds none of its events in memory.
 * @implements {Sink}
 */
class KeptPrefix {
  #client;
  #backoff;
  /** @type {any} */
  #timer;
  /** @type {Map<string, number>} by source, the version up to which expired events were dropped */
  #expired = new Map();
  #scannedAt = 0;
  isBackground = true;
  oldestPosition = 1;

  /**
   * @param {Client} client
   * @param {string} prefix
   * @param {boolean} viaStream whether the stream brings what it has missed
   */
  constructor(client, prefix, viaStream) {
    this.#client = client;
    this.#backoff = client.connection.backoff();
    this.scope = new Scope(prefix, true);
    this.subscription = new Subscription(client, this);
    this.#resume(viaStream);
  }

  async #resume(viaStream = false) {
    const { replica, keep, status } = this.#client;
    const resume = this.subscription.pause();
    await replica.settled(this.scope);
    try {
      resume((await keep.coverage()).of(this.scope), 0, viaStream);
    } catch (error) {
      this.subscription.error = plainError(error);
      status.changed();
      this.writeFailed();
    }
  }

  writeFailed() {
    if (this.subscription.isClosed) return;
    this.subscription.pause();
    this.#client.replica.cancel(this);
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#resume(), this.#backoff.next());
  }

  /** @type {Sink['beginLoad']} */
  beginLoad() {
    const { store, connection: { logIdentity }, intents, outbox, replica } = this.#client;
    const snapshot = store.replica.snapshot(logIdentity, this.scope);
    replica.cancel(this);
    this.oldestPosition = 1;
    this.#expired.clear();
    return {
      add: async (events) => {
        await Promise.all([intents.saved(), outbox.saveMarks()]);
        if (!(await snapshot.add(events))) this.writeFailed();
      },
      finish: async (position) => {
        if (await snapshot.finish(position)) replica.stored(this, logIdentity, { to: position });
        else this.writeFailed();
        replica.flushSoon();
      },
    };
  }

  /** @type {Sink['apply']} */
  apply(events, from, to) {
    this.#client.replica.append(this, from, to, events);
    if (this.subscription.isLive) this.#client.keep.streamed(events.length);
  }

  /** @param {Expired[]} expired */
  async dropExpired(expired) {
    const { position } = this.subscription;
    const news = expired.filter(({ source, upToVersion }) => this.#expired.get(source) !== upToVersion);
    if (news.length > 0) await this.#client.replica.dropExpired(this, news);
    for (const { source, upToVersion } of news) this.#expired.set(source, upToVersion);
    // Finding the oldest event reads the whole prefix, which pays only if it may shorten a long answer.
    if (expired.length < LIMITS.pageEvents || Date.now() - this.#scannedAt < OLDEST_SCAN_INTERVAL_MS) return;
    this.#scannedAt = Date.now();
    this.#expired.clear();
    this.oldestPosition = Math.min(position + 1, await this.#client.store.replica.oldestPosition(this.scope));
  }

  changed() {}

  close() {
    clearTimeout(this.#timer);
    this.subscription.close();
  }
}

export { KeptPrefix };
