// @ts-check
import { seenEvent } from '../events/numbers.js';
import { isOwnType, NOTICE } from '../events/own-types.js';
import { ownEntry, ownRow } from '../events/own-event.js';
import { UNCACHED } from '../store/stored-reducers.js';
import { ReducerFold } from './reducer-fold.js';
/** @import { Client } from '../client.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { Sink } from '../sync/subscription.js' */
/** @import { StoredState, View } from './view.js' */

/** @typedef {{reduce: (state: any, event: any) => unknown, initial: unknown, cacheAs?: string, holdsEvents?: boolean}} ReducerOptions */

/**
 * Feeds a reducer's view with all events of its source, and stores the state if it has a name.
 * @implements {Sink}
 */
class ReducerSink {
  #client;
  #view;
  #options;
  /** @type {number | null} of the oldest event in the state */
  #firstVersion = null;
  /** The state includes an event that is gone. */
  #isTainted = false;
  needsHistory = true;

  /**
   * @param {Client} client
   * @param {View} view
   * @param {ReducerOptions} options
   */
  constructor(client, view, options) {
    this.#client = client;
    this.#view = view;
    this.#options = options;
    /** @type {Scope} */
    this.scope = view.scope;
    this.fold = new ReducerFold(options.reduce, options.initial, (error) => client.status.notify(error));
  }

  /** @returns {Promise<StoredState>} */
  async read() {
    const { replica, store } = this.#client;
    const { cacheAs = UNCACHED, initial } = this.#options;
    await replica.settled(this.scope);
    const { logIdentity, position, state, firstVersion = null, sent } = await store.reducers.read(this.scope, cacheAs);
    const own = [...sent.map((entry) => ownEntry(this.#client, entry)), ...(position < 0 ? await this.#ownInReplica() : [])];
    return { logIdentity, position, sent: own, install: () => this.#install(position < 0 ? initial : state, firstVersion) };
  }

  /** For a reducer that was first opened after these events were sent. */
  async #ownInReplica() {
    const client = this.#client;
    const { rows, sent } = await client.store.replica.read(this.scope);
    return [...rows.filter(({ clientId, clientSeq }) => clientId === client.clientId && clientSeq).map((row) => ownRow(client, row)), ...sent.map((entry) => ownEntry(client, entry))];
  }

  /** @type {(state: unknown, firstVersion: number | null) => void} */
  #install(state, firstVersion) {
    this.fold.base = state;
    this.#firstVersion = firstVersion;
    this.#isTainted = false;
  }

  /** @type {Sink['beginLoad']} */
  beginLoad() {
    let state = this.#options.initial;
    /** @type {{version: number, position: number} | undefined} */
    let first;
    if (this.#view.isLoaded) this.#discardStored();
    return {
      add: (events) => {
        state = this.fold.reduce(state, events.map(seenEvent));
        first ??= events[0];
      },
      finish: async (position, isCurrent) => {
        await this.#view.loaded(position, isCurrent, () => this.#install(state, first?.version ?? null));
        if (!isCurrent()) return;
        this.#save(true);
        const { replica, store } = this.#client;
        if (first?.version !== 1) replica.run(() => store.reducers.dropExpired(this.scope, first?.position ?? position + 1));
      },
    };
  }

  /** @type {Sink['apply']} */
  apply(events, _from, to) {
    if (events.some(({ type }) => type === NOTICE)) {
      this.#discardStored();
      return this.#view.subscription.reload();
    }
    const added = events.filter((event) => !isOwnType(event));
    if (added.length > 0) this.fold.base = this.fold.reduce(this.fold.base, added.map(seenEvent));
    this.#firstVersion ??= added[0]?.version ?? null;
    this.#view.advance(to);
    this.#save(added.length > 0);
  }

  #discardStored() {
    const before = this.#view.shownAt + 1;
    const { replica, store } = this.#client;
    if (!this.#isTainted) replica.run(() => store.reducers.reset(this.scope.name, before));
    this.#isTainted = true;
  }

  /** @param {boolean} isUrgent */
  #save(isUrgent) {
    const { replica, store, connection, intents } = this.#client;
    const { cacheAs } = this.#options;
    // Other intents must still show in views of the replica, which lacks their events.
    intents.cached((intent) => intent.forgotten === true && this.scope.selects(intent), this.#view.shownAt);
    if (cacheAs === undefined) return replica.flushSoon();
    replica.replace(this, () => {
      if (this.#isTainted || !this.#view.isLoaded) return undefined;
      const { logIdentity } = connection;
      const reduced = { position: this.#view.shownAt, state: this.fold.base, firstVersion: this.#firstVersion };
      return () => store.reducers.save(logIdentity, this.scope, cacheAs, reduced);
    }, isUrgent);
  }

  /** Each write is the whole state. */
  writeFailed() {}

  clear() {
    this.#install(this.#options.initial, null);
  }

  get oldestPosition() {
    return this.#firstVersion === null || this.#options.holdsEvents === false ? Infinity : 1;
  }

  /** @type {Sink['dropExpired']} */
  dropExpired(expired) {
    if (expired.some(({ upToVersion }) => upToVersion >= (this.#firstVersion ?? Infinity))) this.#view.subscription.reload();
  }

  changed() {
    this.#view.changed();
  }
}

export { ReducerSink };
