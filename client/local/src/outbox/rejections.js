// @ts-check
import { asVarveError, VarveError } from '../errors.js';
import { callListener } from '../listeners.js';
import { onAbort } from '../waiting.js';
import { unitsOf } from '../events/entries.js';
import { ownEntry } from '../events/own-event.js';
/** @import { Client } from '../client.js' */
/** @import { Entry } from '../events/entries.js' */
/** @import { OwnEntry } from '../events/own-event.js' */

/** @param {OwnEntry} own */
const rejectionOf = ({ entry, event }) => ({ clientSeq: entry.seq, event, problem: entry.problem, ...(entry.superseded && { superseded: true }) });

/**
 * Reports rejected events, and discards or retries them. Released tabs expect a message for each event; the first of a unit
 * also has the `seqs` of all, so that the unit changes at once.
 */
class Rejections {
  #client;
  /** @type {Set<number>} discarded with their unit, so that a loop over `rejected()` may still name them */
  #discardedAlong = new Set();

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    client.tab.on('rejected', ({ entry }) => this.#notify(entry));
  }

  list() {
    return this.#client.outbox.rejected.map(rejectionOf);
  }

  /**
   * Called by the leading tab.
   * @type {(units: Entry[][], problem: object) => Promise<void>}
   */
  async reject(units, problem) {
    const { store, tab, outbox, signal } = this.#client;
    await store.reject(units[0][0].bufferId, units.flat().map(({ seq }) => seq), problem);
    for (const unit of units) {
      if (unit[0].intent) {
        tab.publish({ t: 'reload' });
        await outbox.reloading;
        continue;
      }
      const seqs = unit.map(({ seq }) => seq);
      /** @type {Entry[]} */
      const entries = unit.map((entry) => ({ ...entry, state: 'rejected', problem }));
      entries.forEach((entry, i) => {
        // A closing tab ignores messages, but may be the only one.
        if (signal.aborted) this.#notify(entry);
        tab.publish({ t: 'rejected', entry, seqs: i === 0 ? seqs : [] });
      });
      const decisions = await Promise.all(entries.map((entry) => this.#decide(entry)));
      if (decisions.every((decision) => decision === 'discard')) await this.#discard(seqs);
    }
  }

  /** @param {Entry} entry */
  async #decide(entry) {
    const { options: { whenRejected }, status, signal } = this.#client;
    if (typeof whenRejected !== 'function') return whenRejected;
    let unsubscribe = () => {};
    try {
      // An open dialog must not hold up closing.
      return await Promise.race([whenRejected(rejectionOf(ownEntry(this.#client, entry))), new Promise((resolve) => (unsubscribe = onAbort(signal, resolve)))]);
    } catch (error) {
      status.notify(asVarveError(error, 'INTERNAL', `whenRejected failed on event ${entry.seq}, which is kept`));
      return 'keep';
    } finally {
      unsubscribe();
    }
  }

  /** @param {Entry} entry */
  #notify(entry) {
    const { source, seq, problem } = entry;
    this.#client.status.notify(new VarveError('REJECTED', `event ${seq} of ${source} was refused for good: ${problem.code}: ${problem.detail}`, { ...problem, clientSeq: seq }));
    callListener(this.#client.options.onRejected, rejectionOf(ownEntry(this.#client, entry)));
  }

  /** @param {number} clientSeq */
  async discard(clientSeq) {
    const unit = unitsOf(this.#client.outbox.rejected.map(({ entry }) => entry)).find((members) => members.some(({ seq }) => seq === clientSeq));
    const others = unit?.map(({ seq }) => seq).filter((seq) => seq !== clientSeq) ?? [];
    const wasDiscarded = this.#discardedAlong.delete(clientSeq);
    for (const seq of others) this.#discardedAlong.add(seq);
    if (!(await this.#discard([clientSeq, ...others])) && !wasDiscarded) throw new VarveError('NOT_FOUND', `no event ${clientSeq} is held as rejected`, { clientSeq });
  }

  /** @param {number[]} seqs */
  async #discard(seqs) {
    const found = await this.#client.store.discard(...seqs);
    if (found) seqs.forEach((clientSeq, i) => this.#client.tab.publish({ t: 'discarded', clientSeq, seqs: i === 0 ? seqs : [] }));
    return found;
  }

  async retry() {
    const { store, tab, outbox } = this.#client;
    await outbox.saveMarks();
    await store.again();
    tab.publish({ t: 'reload' });
    tab.publish({ t: 'retry' });
    await outbox.reloading;
  }
}

export { Rejections };
