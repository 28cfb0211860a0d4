// @ts-check
import { getOrCreate } from '../collections.js';
import { LIMITS } from '../limits.js';
import { TaskQueue } from '../task-queue.js';
/** @import { Scope } from '../events/scope.js' */
/** @import { Intents } from '../intents/intents.js' */
/** @import { Outbox } from '../outbox/outbox.js' */
/** @import { Store } from '../store/store.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { Reporter } from '../tabs/reporter.js' */

/**
 * @typedef {object} Writer
 * @property {Scope} scope
 * @property {boolean} [isKept]
 * @property {(logIdentity: string | null, change: Change) => void} [written]
 * @property {(error?: unknown) => void} [writeFailed] the store cannot take the changes that follow. Without an error, it
 *   lacked earlier events
 *
 * @typedef {(logIdentity: string | null) => Promise<unknown>} Save stores a whole state, or resolves with false
 * @typedef {{save?: Save, change?: Change, isUrgent: boolean}} PendingWrite
 */

/** How long a position that advanced without events may stay unsaved. */
const IDLE_FLUSH_MS = 30_000;

/** Writes the replica in the background and in batches, so that a slow or full disk holds up no view. */
class WriteQueue {
  #deps;
  /** @type {Map<Writer, PendingWrite>} */
  #pending = new Map();
  /** @type {Map<Writer, PendingWrite>} */
  #writing = new Map();
  #queue = new TaskQueue();
  /** @type {any} */
  #timer;
  /** @type {any} */
  #idleTimer;
  /** @type {Promise<void> | undefined} */
  #migrated;

  /**
   * @param {object} deps
   * @param {Store} deps.store
   * @param {{logIdentity: string | null}} deps.log
   * @param {Outbox} deps.outbox
   * @param {Intents} deps.intents
   * @param {Reporter} deps.reporter
   * @param {AbortSignal} deps.signal
   * @param {() => () => Promise<void>} deps.beginRetirement chooses the entries that leave the outbox after a write
   */
  constructor(deps) {
    this.#deps = deps;
  }

  /** Runs at every start and before a withdrawal, because a released tab may have written caches since. */
  migrate() {
    const { store } = this.#deps;
    const migrated = this.run(async () => {
      let count = 0;
      while (await store.replica.migrateCache()) count++;
      if (count > 0) store.scrubSoon();
    });
    this.#migrated ??= migrated;
  }

  /**
   * Runs a task after the writes that have started, and before the next.
   * @param {() => Promise<unknown>} task
   */
  exclusively(task) {
    return this.#queue.run(task);
  }

  /**
   * The same, but reports its failure instead of rejecting.
   * @param {() => Promise<unknown>} task
   */
  async run(task) {
    await this.exclusively(task).catch(this.#deps.reporter.storeFailed);
  }

  /** @type {(writer: Writer, change: Change) => void} */
  append(writer, change) {
    const write = getOrCreate(this.#pending, writer, () => ({ isUrgent: false }));
    write.change ??= { ...change, events: [] };
    write.change.to = change.to;
    for (const event of change.events) write.change.events.push(event);
    this.#schedule(write, change.events.length > 0);
  }

  /** @type {(writer: Writer, save: Save, isUrgent: boolean) => void} */
  replace(writer, save, isUrgent) {
    const write = { save, isUrgent: this.#pending.get(writer)?.isUrgent ?? false };
    this.#pending.set(writer, write);
    this.#schedule(write, isUrgent);
  }

  /** @param {(writer: Writer) => boolean} matches */
  cancel(matches) {
    for (const writes of [this.#pending, this.#writing])
      for (const writer of writes.keys()) if (matches(writer)) writes.delete(writer);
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
    await ([...this.#pending.keys(), ...this.#writing.keys()].some(overlaps) ? this.flush(overlaps) : this.#migrated);
  }

  /** Must precede a write. Otherwise the next start would show an own event or intent on top of its copy. */
  saveOwnMarks() {
    return Promise.all([this.#deps.intents.saved(), this.#deps.outbox.saveMarks()]);
  }

  /** @param {(writer: Writer, write: PendingWrite) => boolean} isDue */
  flush(isDue = () => true) {
    return this.run(async () => {
      if (this.#deps.signal.aborted) return;
      const retire = this.#deps.beginRetirement();
      this.#writing = new Map([...this.#pending].filter(([writer, write]) => isDue(writer, write)));
      for (const writer of this.#writing.keys()) this.#pending.delete(writer);
      await this.#write().catch((error) => this.#fail([...this.#writing.keys()], error));
      this.#writing.clear();
      await retire();
    });
  }

  async #write() {
    const { logIdentity } = this.#deps.log;
    await this.saveOwnMarks();
    for (const [writer, { save }] of this.#writing) {
      try {
        if ((await save?.(logIdentity)) === false) this.#fail([writer]);
      } catch (error) {
        this.#fail([writer], error);
      }
    }
    const rows = [...this.#writing.values()].flatMap(({ change }) => change ?? []);
    const skipped = rows.length === 0 ? [] : await this.#deps.store.replica.apply(logIdentity, rows);
    for (const [writer, { change }] of this.#writing) {
      if (change && skipped.includes(change)) this.#fail([writer]);
      else if (change) writer.written?.(logIdentity, change);
    }
  }

  /** @type {(writers: Writer[], error?: unknown) => void} */
  #fail(writers, error) {
    for (const writer of writers) if (this.#writing.delete(writer)) writer.writeFailed?.(error);
    if (error) this.#deps.reporter.storeFailed(error);
  }
}

export { WriteQueue };
