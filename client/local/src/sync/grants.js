// @ts-check
import { plainError } from '../errors.js';
import { Listeners } from '../listeners.js';
import { isUnder, Scope } from '../events/scope.js';
import { TaskQueue } from '../task-queue.js';
import { Wakeup } from '../waiting.js';
/** @import { Client } from '../client.js' */

/** @typedef {{read: string[], append: string[], shares: {prefix: string, access: string}[]}} GrantsState */

/** @param {string[]} granted */
const asPrefixes = (granted) => granted.map((prefix) => (prefix === '*' ? '' : prefix));

/** @param {Omit<GrantsState, 'read'>} grants */
const writablePrefixes = ({ append, shares }) => [...asPrefixes(append), ...shares.filter(({ access }) => access === 'readAndAppend').map(({ prefix }) => prefix)];

/**
 * @param {GrantsState | undefined} grants
 * @param {string} under
 */
export function readablePrefixes({ read, append, shares } = { read: [], append: [], shares: [] }, under = '') {
  const writable = writablePrefixes({ append, shares });
  const readable = [...asPrefixes(read), ...shares.map(({ prefix }) => prefix)].map((prefix) => (under.startsWith(prefix) ? under : prefix));
  return [...new Set(readable)].filter((prefix) => prefix.startsWith(under)).sort().map((prefix) => ({ prefix, access: isUnder(writable, prefix) ? 'readAndAppend' : 'read' }));
}

/**
 * The caller's grants and shares. They are fetched when this tab starts to lead, after a denial, and when the stream reports
 * another tag; what they do not cover is then deleted. Once they are followed, they are also polled while no stream reports a tag.
 */
class Grants {
  #client;
  #wake = new Wakeup();
  #listeners = new Listeners();
  #requests = new TaskQueue();
  /** @type {{tag: string, logIdentity: string} | undefined} */
  #fetched;
  isFollowed = false;
  #isInvalid = false;
  /** @type {(value?: unknown) => void} */
  #resolveReady = () => {};
  ready = new Promise((resolve) => (this.#resolveReady = resolve));
  /** @type {GrantsState | undefined} */
  state;
  /** @type {{code: string, status?: number} | undefined} */
  error;

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    for (const type of ['denied', 'retry', 'reset']) client.tab.on(type, () => this.invalidate());
  }

  /** Whether the grants are as current as they can be, or the gateway is too old to list them. */
  get hasAnswer() {
    return this.#fetched !== undefined || this.error?.status === 404 || Boolean(this.error && this.state);
  }

  /** The readable source prefixes; undefined if they are not known. */
  get readable() {
    return this.state && [...asPrefixes(this.state.read), ...this.state.shares.map(({ prefix }) => prefix), this.#client.verdicts.source];
  }

  /** @param {string} source */
  isWriteOnly(source) {
    return isUnder(asPrefixes(this.state?.append ?? []), source) && !isUnder(this.readable ?? [], source);
  }

  /** @param {(change: unknown) => void} listener */
  onChange(listener) {
    return this.#listeners.add(listener);
  }

  follow() {
    if (!this.isFollowed) this.invalidate();
    this.isFollowed = true;
  }

  invalidate() {
    this.#isInvalid = true;
    this.wake();
  }

  wake() {
    this.#wake.raise();
  }

  async run() {
    const { store, status, connection, sync, timing, signal } = this.#client;
    const cached = await store.transaction('read', (tx) => tx.get('meta', 'grants')).catch((error) => status.storeFailed(error));
    if (this.state === undefined && cached?.logIdentity === connection.logIdentity) this.#update(cached.state);
    const readyIfOffline = () => status.isOffline && this.#resolveReady();
    status.listeners.add(readyIfOffline);
    readyIfOffline();

    const backoff = connection.backoff();
    while (!signal.aborted) {
      let delayMs = Infinity;
      const { grantsTag } = sync.state;
      const isOutdated = grantsTag === undefined ? this.isFollowed : grantsTag !== this.#fetched?.tag;
      try {
        if (connection.mayPull && (this.#isInvalid || isOutdated || (this.error && this.isFollowed))) await this.#refresh();
        backoff.reset();
      } catch (/** @type {any} */ error) {
        if (error.code !== 'ABORTED') this.#update(this.state, plainError(error));
        this.#isInvalid = error.status !== 404;
        if (this.#isInvalid) delayMs = connection.delayAfter(error, backoff);
      }
      await this.#wake.wait(signal, delayMs === Infinity && this.isFollowed ? timing.backoffMaxMs : delayMs);
    }
    this.#resolveReady();
  }

  async #refresh() {
    const { store, replica, views, sync, tab, intents, connection: { logIdentity } } = this.#client;
    this.#isInvalid = false;
    const { awaitingGrants } = intents;
    const release = () => intents.change(awaitingGrants.map((id) => [id, { awaitsGrants: null }]));
    const first = await this.fetch().catch((error) => {
      if (error.status === 404) release();
      throw error;
    });
    release();
    if (first.includes('')) return;
    // Another tab may have an older login, so only the leader deletes.
    const { leads } = sync;
    if (leads) replica.migrate();
    if (leads) await replica.flush(({ scope }) => !isUnder(first, scope.name));
    const stored = leads ? (await store.replica.coverage([new Scope('', true)])).scopes : [];
    const suspects = [...stored, ...views.all.filter(({ hasLogState }) => hasLogState).map(({ scope }) => scope)].filter(({ name }) => !isUnder(first, name));
    if (suspects.length === 0) return;
    // The first answer may be older than the share under which those were stored.
    const readable = await this.fetch();
    const scopes = suspects.filter(({ name }) => !isUnder(readable, name));
    if (scopes.length === 0) return;
    const message = { t: 'withdrawn', scopes: scopes.map(({ id }) => id), readable };
    if (!leads || !sync.leads) return tab.emit(message);
    await store.replica.withdraw(logIdentity, scopes, readable);
    intents.cached(({ source = '' }) => !isUnder(readable, source), Infinity);
    tab.publish(message);
  }

  /** Asks the gateway, with the current login, and resolves with the readable prefixes. */
  fetch() {
    const { gateway, connection, store, status, verdicts, signal } = this.#client;
    return this.#requests.run(async () => {
      await gateway.useCurrentLogin(signal);
      const { tag, logIdentity, read, append, shares } = await connection.pull('/v1/grants', {}, signal);
      const state = { read, append, shares };
      if (tag !== this.#fetched?.tag || logIdentity !== this.#fetched?.logIdentity) {
        await store.transaction('cache', async (tx) => tx.put('meta', 'grants', { logIdentity, state })).catch((error) => status.storeFailed(error));
      }
      this.#fetched = { tag, logIdentity };
      // A stream needs a source, and every client may read its own verdicts.
      if (this.isFollowed) verdicts.follow();
      this.#update(state);
      return this.readable ?? [''];
    });
  }

  /** @type {(state: GrantsState | undefined, error?: {code: string}) => void} */
  #update(state, error) {
    if (this.#client.signal.aborted) return;
    if (JSON.stringify([state, error]) !== JSON.stringify([this.state, this.error])) {
      [this.state, this.error] = [state, error];
      this.#resolveReady();
      this.#listeners.emit({ state, error });
      this.#client.status.changed();
    }
    this.#client.keep.update();
  }
}

export { Grants, writablePrefixes };
