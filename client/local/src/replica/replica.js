// @ts-check
import { getOrCreate } from '../collections.js';
import { ifFull } from '../errors.js';
import { LIMITS } from '../limits.js';
import { TaskQueue } from '../task-queue.js';
import { isUnder } from '../events/scope.js';
/** @import { Client } from '../client.js' */
/** @import { Expired } from '../sync/subscription.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { Change } from '../store/stored-replica.js' */

/**
 * @typedef {object} Writer a view, or a kept prefix
 * @property {Scope} scope
 * @property {boolean} [isBackground]
 * @property {() => void} writeFailed the replica lacks what was written, so it cannot take the changes that follow
 *
 * @typedef {() => (() => Promise<unknown>) | undefined} Capture takes a whole state, and returns the function that stores it
 * @typedef {{change?: Change, capture?: Capture, isUrgent: boolean}} PendingWrite
 */

/** How long a position that advanced without events may stay unsaved. */
const IDLE_FLUSH_MS = 30_000;

/** Writes to the stored replica in the background and in batches, so that a slow or full disk holds up no view. */
class Replica {
  #client;
  /** @type {Map<Writer, PendingWrite>} */
  #pending = new Map();
  /** @type {Writer[]} */
  #writing = [];
  #queue = new TaskQueue();
  /** @type {any} */
  #timer;
  /** @type {any} */
  #idleTimer;
  /** @type {Promise<void> | undefined} */
  #migrated;

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    for (const type of ['reset', 'rebase']) client.tab.on(type, () => this.#pending.clear());
    client.tab.on('withdrawn', ({ readable }) => {
      for (const writer of this.#pending.keys()) if (!isUnder(readable, writer.scope.name)) this.cancel(writer);
      const committed = client.outbox.all.filter(({ entry }) => entry.state === 'landed' && !isUnder(readable, entry.source));
      client.outbox.retired(committed);
      this.run(() => client.store.replica.retire(committed, () => false));
    });
  }

  /** Runs at every start and before a withdrawal, because a released tab may have written caches since. */
  migrate() {
    const { store } = this.#client;
    const migrated = this.run(async () => {
      let count = 0;
      while (await store.replica.migrateCache()) count++;
      if (count > 0) store.scrubSoon();
    });
    this.#migrated ??= migrated;
  }

  /**
   * Runs a task after the writes that have started. Reports its failure instead of rejecting.
   * @param {() => Promise<unknown>} task
   */
  async run(task) {
    await this.#queue.run(task).catch((error) => this.#client.status.storeFailed(error));
  }

  /** @type {(writer: Writer, from: number, to: number, events: any[]) => void} */
  append(writer, from, to, events) {
    const write = getOrCreate(this.#pending, writer, () => ({ change: { scope: writer.scope, from, to, events: [] }, isUrgent: false }));
    if (write.change) {
      write.change.to = to;
      for (const event of events) write.change.events.push(event);
    }
    this.#schedule(write, events.length > 0);
  }

  /** @type {(writer: Writer, capture: Capture, isUrgent: boolean) => void} */
  replace(writer, capture, isUrgent) {
    const write = { capture, isUrgent: this.#pending.get(writer)?.isUrgent ?? false };
    this.#pending.set(writer, write);
    this.#schedule(write, isUrgent);
  }

  /** @param {Writer} writer */
  cancel(writer) {
    this.#pending.delete(writer);
  }

  /** @type {(write: PendingWrite, isUrgent: boolean) => void} */
  #schedule(write, isUrgent) {
    write.isUrgent ||= isUrgent;
    if (isUrgent) return this.flushSoon();
    this.#idleTimer ??= setTimeout(() => {
      this.#idleTimer = undefined;
      this.flush();
    }, IDLE_FLUSH_MS);
    this.#idleTimer.unref?.();
  }

  flushSoon() {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.flush((_, { isUrgent }) => isUrgent);
    }, LIMITS.persistMs);
    this.#timer.unref?.();
  }

  /**
   * Resolves once the store has what this tab has pulled of a scope.
   * @param {Scope} scope
   */
  async settled(scope) {
    /** @param {Writer} writer */
    const overlaps = (writer) => writer.scope.overlaps(scope);
    await ([...this.#pending.keys(), ...this.#writing].some(overlaps) ? this.flush(overlaps) : this.#migrated);
  }

  /** @param {(writer: Writer, write: PendingWrite) => boolean} isDue */
  flush(isDue = () => true) {
    return this.run(async () => {
      const { outbox, subscriptions, store, grants, signal, status } = this.#client;
      if (signal.aborted) return;
      // An entry whose copy is about to arrive stays in the outbox, from where it can be resent after a restore.
      const committed = outbox.counts.landed === 0 ? [] : outbox.all.filter((own) => own.entry.state === 'landed' && !subscriptions.awaits(own));
      await this.#write([...this.#pending].filter(([writer, write]) => isDue(writer, write))).catch((error) => status.storeFailed(error));
      if (committed.length === 0) return;
      await store.replica.retire(committed, (source) => !grants.isWriteOnly(source)).catch(ifFull(() => {
        status.reportFull('sent events');
        return store.replica.retire(committed, () => false);
      }));
      outbox.retired(committed);
    });
  }

  /** @param {[Writer, PendingWrite][]} writes */
  async #write(writes) {
    const { outbox, intents, store, status, connection: { logIdentity } } = this.#client;
    this.#writing = writes.map(([writer]) => writer);
    for (const writer of this.#writing) this.#pending.delete(writer);
    const saves = writes.map(([, { capture }]) => capture?.());
    const changes = writes.flatMap(([, { change }]) => change ?? []);
    try {
      // Otherwise the next start would show an own event or intent on top of its copy.
      await Promise.all([intents.saved(), outbox.saveMarks()]);
      const skipped = changes.length === 0 ? [] : await store.replica.apply(logIdentity, changes);
      for (const [i, [writer, { change }]] of writes.entries()) {
        if (change === undefined) await saves[i]?.().catch((error) => {
          writer.writeFailed();
          status.storeFailed(error);
        });
        else if (skipped.includes(change)) writer.writeFailed();
        else this.stored(writer, logIdentity, change);
      }
    } catch (error) {
      for (const writer of this.#writing) writer.writeFailed();
      throw error;
    } finally {
      this.#writing = [];
    }
  }

  /**
   * Reports a write to the views that are not live themselves. Without `events`, they read the scope again.
   * @type {(writer: Writer, logIdentity: string | null, change: {to: number, from?: number, events?: any[]}) => void}
   */
  stored({ scope, isBackground }, logIdentity, { from, to, events }) {
    const { tab, intents } = this.#client;
    intents.cached(scope.selects, to);
    const message = { t: 'stored', logIdentity, id: scope.id, from, to, events };
    // Only one tab syncs a kept prefix.
    if (isBackground) tab.publish(message);
    else tab.emit(message);
  }

  /** @type {(writer: Writer, expired: Expired[]) => Promise<void>} */
  async dropExpired(writer, expired) {
    const { store, connection: { logIdentity } } = this.#client;
    await this.settled(writer.scope);
    await store.replica.dropExpired(logIdentity, expired);
    this.stored(writer, logIdentity, { to: 0 });
  }
}

export { Replica };
