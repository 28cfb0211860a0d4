// @ts-check
import { getOrCreate } from '../collections.js';
import { invalid, plainError } from '../errors.js';
import { LIMITS } from '../limits.js';
import { Subscription } from '../sync/subscription.js';
import { onAbort } from '../waiting.js';
import { isUnder, outermost, Scope } from './scope.js';
/** @import { Client } from '../client.js' */
/** @import { VarveError } from '../errors.js' */
/** @import { Expired, Sink } from '../sync/subscription.js' */
/** @import { Coverage } from './coverage.js' */

/** More prefixes than this catch up through one stream, which is not compressed, instead of a request each. */
const MAX_PAGED_PREFIXES = 10;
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

/** The option `keep`: syncs what the user may read under its prefixes, unless the leading tab does. */
class Keep {
  #client;
  /** @type {Map<string, KeptPrefix>} */
  #kept = new Map();
  /** @type {Promise<Coverage> | undefined} */
  #reading;
  #backlog = 0;
  /** @type {VarveError | undefined} */
  error;

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    const { keep = [] } = client.options;
    this.prefixes = keep === 'all' ? [''] : [...keep];
    client.tab.on('withdrawn', ({ scopes }) => {
      for (const kept of this.#kept.values()) if (scopes.some((/** @type {string} */ id) => Scope.of(id).overlaps(kept.scope))) kept.writeFailed();
    });
    onAbort(client.signal, () => this.#kept.forEach((kept) => kept.close()));
  }

  /** Whether the prefixes to sync are still unknown. */
  get isWaiting() {
    return this.prefixes.length > 0 && !this.#client.grants.hasAnswer;
  }

  /** One read for all prefixes that start together. */
  coverage() {
    return (this.#reading ??= this.#client.store.replica.coverage([]).finally(() => (this.#reading = undefined)));
  }

  /**
   * Switches to pages if the stream's backlog is long: it has no backpressure, and holds up the open views.
   * @param {number} count of events
   */
  streamed(count) {
    this.#backlog = this.#client.sync.state.idle ? 0 : this.#backlog + count;
    if (this.#backlog < LIMITS.listReplay) return;
    this.#backlog = 0;
    this.#client.subscriptions.catchUp([...this.#kept.values()].map(({ subscription }) => subscription));
  }

  /**
   * Whether a list spans kept grants or shares, none of which covers it. The replica alone feeds such a list.
   * @param {Scope} scope
   */
  spans({ isList, name }) {
    if (!isList || !isUnder(this.prefixes, name)) return false;
    const { readable } = this.#client.grants;
    if (readable === undefined) return this.isWaiting;
    return !isUnder(readable, name) && (this.prefixes.includes(name) || readable.some((prefix) => prefix.startsWith(name)));
  }

  /** Call it when the grants or the leading tab have changed. */
  update() {
    const { grants, views, sync, status, signal } = this.#client;
    if (this.prefixes.length === 0 || signal.aborted) return;
    const own = this.prefixes.filter((prefix) => sync.leads || (sync.state.keep !== undefined && !isUnder(sync.state.keep, prefix)));
    const readable = this.isWaiting ? [] : (grants.readable ?? ['']);
    const both = [...own.filter((prefix) => isUnder(readable, prefix)), ...readable.filter((prefix) => isUnder(own, prefix) && !prefix.startsWith('_varve/'))];
    const error = both.includes('') ? (this.error ?? invalid('keep', "keep: 'all' needs a gateway from 0.6 on, and a user who may not read the whole log: name the prefixes")) : undefined;
    if (error && !this.error) status.notify(error);
    this.error = error;
    for (const { subscription, scope } of views.all) subscription.setPassive(this.spans(scope));
    const wanted = new Set(outermost(both.filter(Boolean).map((prefix) => new Scope(prefix, true).id)));
    for (const [id, kept] of this.#kept) {
      if (wanted.has(id)) continue;
      kept.close();
      this.#kept.delete(id);
    }
    for (const id of wanted) getOrCreate(this.#kept, id, () => new KeptPrefix(this.#client, Scope.of(id).name, sync.leads && wanted.size > MAX_PAGED_PREFIXES));
    status.changed();
  }
}

export { Keep };
