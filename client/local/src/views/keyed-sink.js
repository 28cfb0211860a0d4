// @ts-check
import { isOwnType, isRemovedBy, NOTICE } from '../events/own-types.js';
import { LIMITS } from '../limits.js';
import { ownEntry } from '../events/own-event.js';
import { rowKey } from '../events/scope.js';
import { inOwnTask } from '../waiting.js';
import { KeyedFold } from './keyed-fold.js';
/** @import { Client } from '../client.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { Expired, Sink } from '../sync/subscription.js' */
/** @import { StoredState, View } from './view.js' */

/**
 * Feeds a default view from the replica and the log, and writes the log's events to the replica.
 * @implements {Sink}
 */
class KeyedSink {
  #client;
  #view;
  /** The replica lacks part of this state, so the next write must be all of it. */
  #isAhead = false;

  /**
   * @param {Client} client
   * @param {View} view
   */
  constructor(client, view) {
    this.#client = client;
    this.#view = view;
    /** @type {Scope} */
    this.scope = view.scope;
    this.fold = new KeyedFold(this.scope.isList);
  }

  /** @type {(isReread: boolean) => Promise<StoredState>} */
  async read(isReread) {
    const { views, replica, store, connection, outbox } = this.#client;
    // An open list may be seconds ahead of its writes.
    const wider = isReread ? undefined : views.all.find((view) => view.sink instanceof KeyedSink && view.subscription.isLive && view.scope.contains(this.scope));
    if (wider?.sink instanceof KeyedSink) {
      const { shownAt: position, coverage, overlay, sink } = wider;
      const rows = sink.fold.rows(this.scope);
      return { logIdentity: connection.logIdentity, position, coverage: coverage.clone(), sent: [...overlay.committed], install: () => this.#replace(rows) };
    }
    await replica.settled(this.scope);
    const { rows, sent, ...stored } = await store.replica.read(this.scope);
    outbox.pulled(rows);
    const isDoubtful = rows.length + sent.length === 0 && this.#view.overlay.isEmpty && !stored.coverage.has(this.scope);
    return { ...stored, isDoubtful, sent: sent.map((entry) => ownEntry(this.#client, entry)), install: () => this.#replace(rows) };
  }

  /**
   * In slices, between which the page runs.
   * @param {any[]} rows
   */
  #replace(rows) {
    const steps = this.fold.replace(rows);
    /** @returns {Promise<void> | undefined} */
    const slice = () => {
      for (let count = 0; count < LIMITS.keysAtOnce; count++) if (steps.next().done) return undefined;
      return new Promise(inOwnTask).then(slice);
    };
    return slice();
  }

  /** @type {Sink['beginLoad']} */
  beginLoad() {
    /** @type {any[]} */
    const rows = [];
    return {
      add: (events) => rows.push(...events),
      finish: async (position, isCurrent) => {
        await this.#view.loaded(position, isCurrent, () => this.#replace(rows));
        if (isCurrent()) this.#saveAll();
      },
    };
  }

  /** @type {(part: Scope, change: {from?: number, to: number, events?: any[]}, isValid: () => boolean) => Promise<void>} */
  async follow(part, { from = Infinity, to, events = [] }, isValid) {
    const view = this.#view;
    const stored = from > Math.max(view.shownAt, view.coverage.of(part)) ? await this.#client.store.replica.read(part) : undefined;
    if (!isValid()) return;
    if (stored) {
      const present = new Set(stored.rows.map(rowKey));
      const gone = this.fold.rows(part).filter((row) => !present.has(rowKey(row)) && row.position <= stored.position);
      for (const { source, key } of gone) this.fold.apply({ source, key, tombstone: true });
    }
    this.#show(stored?.rows ?? events.filter(part.needs));
    view.coverage.advance(part, stored?.position ?? to);
    view.overlay.prune();
  }

  /** @param {any[]} events */
  #show(events) {
    for (const event of events) {
      if (event.type === NOTICE) this.fold.remove(event.source, isRemovedBy(event.data));
      else if (!isOwnType(event) && event.position > this.#view.positionOf(event)) this.fold.apply(event);
    }
  }

  /** @type {Sink['apply']} */
  apply(events, from, to) {
    this.#show(events);
    this.#view.advance(to);
    if (this.#isAhead) this.#saveAll();
    else this.#client.replica.append(this, from, to, events);
  }

  writeFailed() {
    // A closed view does not learn of restores and withdrawals.
    if (!this.#view.subscription.isClosed) this.#saveAll(false);
  }

  #saveAll(isUrgent = true) {
    const { replica, store, connection } = this.#client;
    this.#isAhead = true;
    replica.replace(this, () => {
      const { shownAt, isLoaded, isInstalling } = this.#view;
      if (!isLoaded || isInstalling) return undefined;
      const { logIdentity } = connection;
      const rows = this.fold.rows(this.scope);
      this.#isAhead = false;
      return async () => {
        if (this.#view.isLoaded && (await store.replica.save(logIdentity, this.scope, shownAt, rows))) replica.stored(this, logIdentity, { to: shownAt });
        else this.writeFailed();
      };
    }, isUrgent);
  }

  clear() {
    Array.from(this.fold.replace([]));
  }

  get oldestPosition() {
    return this.fold.rows(this.scope).reduce((oldest, { position }) => Math.min(oldest, position), Infinity);
  }

  /** @param {Expired[]} expired */
  async dropExpired(expired) {
    const held = expired.filter((gone) => this.fold.remove(gone.source, isRemovedBy(gone)));
    if (held.length === 0) return;
    this.changed();
    await this.#client.replica.dropExpired(this, held);
  }

  changed() {
    this.#view.changed();
  }
}

export { KeyedSink };
