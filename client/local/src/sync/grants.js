// @ts-check
import { plainError } from '../errors.js';
import { verdictSource } from '../events/intent-record.js';
import { isUnder, Scope } from '../events/scope.js';
import { Listeners } from '../listeners.js';
import { TaskQueue } from '../task-queue.js';
import { Wakeup } from '../waiting.js';
/** @import { Intents } from '../intents/intents.js' */
/** @import { DEFAULT_TIMING } from '../limits.js' */
/** @import { Store } from '../store/store.js' */
/** @import { PlainError } from '../tabs/messages.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Tab } from '../tabs/tab.js' */
/** @import { Connection } from './connection.js' */
/** @import { Gateway } from './gateway.js' */

/** @typedef {{read: string[], append: string[], shares: {prefix: string, access: string}[]}} GrantsState */

/** @param {string[]} granted */
const asPrefixes = (granted) => granted.map((prefix) => (prefix === '*' ? '' : prefix));

/** @param {Omit<GrantsState, 'read'>} grants */
const writablePrefixes = ({ append, shares }) => [
  ...asPrefixes(append),
  ...shares.filter(({ access }) => access === 'readAndAppend').map(({ prefix }) => prefix),
];

/**
 * @param {GrantsState | undefined} grants
 * @param {string} under
 */
export function readablePrefixes({ read, append, shares } = { read: [], append: [], shares: [] }, under = '') {
  const writable = writablePrefixes({ append, shares });
  const readable = [...asPrefixes(read), ...shares.map(({ prefix }) => prefix)].map((prefix) =>
    under.startsWith(prefix) ? under : prefix,
  );
  return [...new Set(readable)]
    .filter((prefix) => prefix.startsWith(under))
    .sort()
    .map((prefix) => ({ prefix, access: isUnder(writable, prefix) ? 'readAndAppend' : 'read' }));
}

/**
 * The caller's grants and shares. They are fetched when this tab starts to lead, after a denial, and when the stream reports
 * another tag; what they do not cover is then deleted. Once they are followed, they are also polled while no stream reports a tag.
 */
class Grants {
  #deps;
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
  /** @type {PlainError | undefined} */
  error;

  /**
   * @param {object} deps
   * @param {Store} deps.store
   * @param {Tab} deps.tab
   * @param {Reporter} deps.reporter
   * @param {Connection} deps.connection
   * @param {Gateway} deps.gateway
   * @param {Intents} deps.intents
   * @param {typeof DEFAULT_TIMING} deps.timing
   * @param {AbortSignal} deps.signal
   * @param {string} deps.clientId
   * @param {() => void} deps.onUpdate
   * @param {(readable: string[], logIdentity: string | null) => Promise<void>} deps.onRefreshed
   */
  constructor(deps) {
    this.#deps = deps;
    deps.connection.onRetryReads.add(() => this.wake());
  }

  /** Whether the grants are as current as they can be. */
  get hasAnswer() {
    return this.#fetched !== undefined || Boolean(this.error && this.state);
  }

  /** The readable source prefixes; undefined if they are not known. */
  get readable() {
    return (
      this.state && [
        ...asPrefixes(this.state.read),
        ...this.state.shares.map(({ prefix }) => prefix),
        verdictSource(this.#deps.clientId),
      ]
    );
  }

  /**
   * The readable parts of a list that no single grant or share covers; otherwise the scope itself.
   * @param {Scope} scope
   */
  partsOf(scope) {
    const { readable = [''] } = this;
    if (!scope.isList || isUnder(readable, scope.name)) return [scope];
    return readable.flatMap((prefix) => scope.intersect(new Scope(prefix, true)) ?? []);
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

  checkReady() {
    if (this.#deps.connection.isOffline) this.#resolveReady();
  }

  get hasFetched() {
    return this.#fetched !== undefined;
  }

  async readCache() {
    const { store, reporter, connection } = this.#deps;
    const cached = await store
      .transaction('read', (tx) => tx.get('meta', 'grants'))
      .catch((error) => reporter.storeFailed(error));
    if (this.state === undefined && cached?.logIdentity === connection.logIdentity) this.#update(cached.state);
  }

  async run() {
    const { connection, tab, timing, signal } = this.#deps;
    this.checkReady();
    const backoff = connection.backoff();
    while (!signal.aborted) {
      let delayMs = Infinity;
      const { grantsTag } = tab.leader;
      const isOutdated = grantsTag === undefined ? this.isFollowed : grantsTag !== this.#fetched?.tag;
      try {
        if (connection.mayPull && (this.#isInvalid || isOutdated || (this.error && this.isFollowed)))
          await this.#refresh();
        backoff.reset();
      } catch (/** @type {any} */ error) {
        if (error.code !== 'ABORTED') this.#update(this.state, plainError(error));
        this.#isInvalid = true;
        delayMs = connection.delayAfter(error, backoff);
      }
      await this.#wake.wait(signal, delayMs === Infinity && this.isFollowed ? timing.backoffMaxMs : delayMs);
    }
    this.#resolveReady();
  }

  async #refresh() {
    const {
      intents,
      onRefreshed,
      connection: { logIdentity },
    } = this.#deps;
    this.#isInvalid = false;
    const { awaitingGrants } = intents;
    const readable = await this.#fetch();
    intents.change(awaitingGrants.map((id) => [id, { awaitsGrants: null }]));
    await onRefreshed(readable, logIdentity);
  }

  /** Asks the gateway, with the current login, and resolves with the readable prefixes. A withdrawal among them is applied. */
  async fetch() {
    const before = JSON.stringify(this.readable);
    const readable = await this.#fetch();
    if (JSON.stringify(this.readable) !== before) this.invalidate();
    return readable;
  }

  #fetch() {
    const { gateway, connection, store, reporter, signal } = this.#deps;
    return this.#requests.run(async () => {
      await gateway.useCurrentLogin(signal);
      const { tag, logIdentity, read, append, shares } = await connection.pull('/v1/grants', {}, signal);
      const state = { read, append, shares };
      if (tag !== this.#fetched?.tag || logIdentity !== this.#fetched?.logIdentity) {
        await store
          .transaction('cache', async (tx) => tx.put('meta', 'grants', { logIdentity, state }))
          .catch((error) => reporter.storeFailed(error));
      }
      this.#fetched = { tag, logIdentity };
      this.#update(state);
      return this.readable ?? [''];
    });
  }

  /** @type {(state: GrantsState | undefined, error?: PlainError) => void} */
  #update(state, error) {
    if (this.#deps.signal.aborted) return;
    if (JSON.stringify([state, error]) !== JSON.stringify([this.state, this.error])) {
      [this.state, this.error] = [state, error];
      this.#resolveReady();
      this.#listeners.emit({ state, error });
      this.#deps.reporter.changed();
    }
    this.#deps.onUpdate();
  }
}

export { Grants, writablePrefixes };
