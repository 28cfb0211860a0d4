// @ts-check
import { ifFull } from '../errors.js';
import { isUnder } from '../events/scope.js';
/** @import { OwnEntry } from '../events/own-event.js' */
/** @import { Outbox } from '../outbox/outbox.js' */
/** @import { Replica } from '../replica/replica.js' */
/** @import { Store } from '../store/store.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Grants } from './grants.js' */
/** @import { Subscriptions } from './subscriptions.js' */

/** Moves committed own events from the outbox to the replica. */
class Retirement {
  #deps;

  /**
   * @param {object} deps
   * @param {Store} deps.store
   * @param {Reporter} deps.reporter
   * @param {Outbox} deps.outbox
   * @param {Replica} deps.replica
   * @param {Grants} deps.grants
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

  /** An entry whose copy is about to arrive stays in the outbox, from where it can be resent after a restore. */
  begin() {
    const { subscriptions, grants } = this.#deps;
    const { readable = [''] } = grants;
    const due = this.#committed.filter((own) => !(subscriptions.awaits(own) && isUnder(readable, own.entry.source)));
    return async () => (due.length > 0 ? this.#retire(due) : undefined);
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
