// @ts-check
import { ifFull } from '../errors.js';
import { isUnder, rowKey } from '../events/scope.js';
/** @import { OwnEntry } from '../events/own-event.js' */
/** @import { LogEvent } from '../events/own-types.js' */
/** @import { Outbox } from '../outbox/outbox.js' */
/** @import { Replica } from '../replica/replica.js' */
/** @import { Store } from '../store/store.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Grants } from './grants.js' */
/** @import { Subscriptions } from './subscriptions.js' */

/** Moves committed own events from the outbox to the replica. */
class Retirement {
  #deps;
  /** @type {Map<string, {source: string, key: string, position: number}>} by row key */
  #overwrites = new Map();

  /**
   * @param {object} deps
   * @param {Store} deps.store
   * @param {Reporter} deps.reporter
   * @param {Outbox} deps.outbox
   * @param {Replica} deps.replica
   * @param {Grants} deps.grants
   * @param {{logIdentity: string | null}} deps.log
   * @param {Subscriptions} deps.subscriptions
   * @param {number | undefined} deps.maxSentBytes
   */
  constructor(deps) {
    this.#deps = deps;
  }

  get #committed() {
    const { outbox } = this.#deps;
    return outbox.counts.landed === 0 ? [] : outbox.all.filter(({ entry }) => entry.state === 'landed');
  }

  /**
   * Takes events that no row will record, so that the own events that they overwrite are not resent after a restore.
   * @param {LogEvent[]} events
   */
  reduced(events) {
    for (const { source, key, position, bufferId } of events)
      if (key !== undefined && bufferId !== this.#deps.outbox.bufferId)
        this.#overwrites.set(rowKey({ source, key }), { source, key, position });
  }

  /** The log has been replaced. */
  rebase() {
    this.#overwrites.clear();
  }

  /** An entry whose copy is about to arrive stays in the outbox, from where it can be resent after a restore. */
  begin() {
    const { subscriptions, grants, store, log } = this.#deps;
    const { logIdentity } = log;
    const { readable = [''] } = grants;
    /** @param {OwnEntry} own */
    const isDue = (own) => !(subscriptions.awaits(own) && isUnder(readable, own.entry.source));
    const due = this.#committed.filter(isDue);
    const staying = new Set(
      this.#overwrites.size > 0 ? this.#committed.flatMap((own) => (isDue(own) ? [] : rowKey(own.event))) : [],
    );
    const overwrites = [...this.#overwrites].flatMap(([key, event]) =>
      !staying.has(key) && this.#overwrites.delete(key) ? event : [],
    );
    return async () => {
      if (due.length > 0) await this.#retire(due);
      if (overwrites.length > 0) await store.replica.markOverwritten(logIdentity, overwrites);
    };
  }

  /** @param {OwnEntry[]} due */
  async #retire(due) {
    const { store, reporter, outbox, replica, grants, maxSentBytes } = this.#deps;
    await store.replica
      .retire(due, (source) => !grants.isWriteOnly(source), maxSentBytes)
      .catch(
        ifFull(() => {
          reporter.reportFull('sent events');
          return store.replica.retire(due, () => false);
        }),
      );
    const retired = outbox.retired(due);
    for (const open of replica.all) open.addSent(retired);
    // A share may have been withdrawn while the push was on its way.
    const { readable = [''] } = grants;
    if (due.some(({ entry: { source } }) => !isUnder(readable, source) && !grants.isWriteOnly(source)))
      grants.invalidate();
  }

  /**
   * Drops the entries that the user may no longer read. Returns the function that deletes them from the store.
   * @param {string[]} readable
   */
  withdraw(readable) {
    const { store, outbox } = this.#deps;
    const withdrawn = outbox.retired(this.#committed.filter(({ entry }) => !isUnder(readable, entry.source)));
    return () => store.replica.retire(withdrawn, () => false);
  }
}

export { Retirement };
