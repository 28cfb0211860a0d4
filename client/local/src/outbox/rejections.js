// @ts-check
import { asVarveError, invalid, VarveError } from '../errors.js';
import { copyEvent } from '../events/copies.js';
import { CUT, supersedes, unitsOf } from '../events/entries.js';
import { ownEntry } from '../events/own-event.js';
import { NOTICE } from '../events/own-types.js';
import { callListener } from '../listeners.js';
import { onAbort } from '../waiting.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { OwnEntry } from '../events/own-event.js' */
/** @import { Store } from '../store/store.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Tab } from '../tabs/tab.js' */
/** @import { Outbox } from './outbox.js' */

/** The same copy of each rejected event, so that callers can compare lists. */
const REJECTED_COPIES = new WeakMap();

/** @param {OwnEntry} own */
function rejectionOf({ entry, event }) {
  if (!REJECTED_COPIES.has(event)) REJECTED_COPIES.set(event, copyEvent(event));
  return {
    clientSeq: entry.seq,
    event: REJECTED_COPIES.get(event),
    problem: entry.problem,
    ...(entry.superseded && { superseded: true }),
  };
}

/**
 * Reports rejected events, and discards or retries them. Released tabs expect a message for each event; the first of a unit
 * also has the `seqs` of all, so that the unit changes at once.
 */
class Rejections {
  #deps;
  /** @type {Set<number>} discarded with their unit, so that a loop over `rejected()` may still name them */
  #discardedAlong = new Set();

  /**
   * @param {object} deps
   * @param {Store} deps.store
   * @param {Tab} deps.tab
   * @param {Reporter} deps.reporter
   * @param {Outbox} deps.outbox
   * @param {AbortSignal} deps.signal
   * @param {string | ((rejected: object) => unknown)} deps.whenRejected
   * @param {((rejected: object) => void) | undefined} deps.onRejected
   */
  constructor(deps) {
    this.#deps = deps;
  }

  list() {
    return this.#deps.outbox.rejected.map(rejectionOf);
  }

  /**
   * Called by the leading tab.
   * @param {{unit: Entry[], problem: object}[]} refusals
   */
  async reject(refusals) {
    const problems = new Map(refusals.flatMap(({ unit, problem }) => unit.map(({ seq }) => [seq, problem])));
    await this.#deps.store.reject(refusals[0].unit[0].bufferId, [...problems.keys()], problems);
    await this.report(
      refusals.map(({ unit, problem }) => unit.map((entry) => ({ ...entry, state: 'rejected', problem }))),
    );
  }

  /**
   * Tells the tabs and the application of units that the store has as rejected.
   * @param {Entry[][]} units
   */
  async report(units) {
    const { tab, outbox, signal } = this.#deps;
    const discarded = [];
    await outbox.reloading;
    for (const entries of units) {
      if (entries[0].intent) {
        tab.publish({ t: 'reload' });
        await outbox.reloading;
        continue;
      }
      const seqs = entries.map(({ seq }) => seq);
      entries.forEach((entry, i) => {
        // A closing tab ignores messages, but may be the only one.
        if (signal.aborted) this.notify(entry);
        tab.publish({ t: 'rejected', entry, seqs: i === 0 ? seqs : [] });
      });
      const decisions = await Promise.all(entries.map((entry) => this.#decide(entry)));
      if (decisions.every((decision) => decision === 'discard')) discarded.push(...seqs);
    }
    if (discarded.length > 0) await this.#discard(discarded);
  }

  /** @param {Entry} entry */
  async #decide(entry) {
    const { whenRejected, reporter, signal } = this.#deps;
    // A cut event was valid, and this may be its last copy.
    if (typeof whenRejected !== 'function') return entry.problem.code === CUT ? 'keep' : whenRejected;
    let unsubscribe = () => {};
    try {
      // An open dialog must not hold up closing.
      return await Promise.race([
        whenRejected(rejectionOf(ownEntry(this.#deps.outbox, entry))),
        new Promise((resolve) => (unsubscribe = onAbort(signal, resolve))),
      ]);
    } catch (error) {
      reporter.notify(asVarveError(error, 'INTERNAL', `whenRejected failed on event ${entry.seq}, which is kept`));
      return 'keep';
    } finally {
      unsubscribe();
    }
  }

  /** @param {Entry} entry */
  notify(entry) {
    const { source, seq, problem } = entry;
    this.#deps.reporter.notify(
      new VarveError('REJECTED', `event ${seq} of ${source} was refused for good: ${problem.code}: ${problem.detail}`, {
        ...problem,
        clientSeq: seq,
      }),
    );
    callListener(this.#deps.onRejected, rejectionOf(ownEntry(this.#deps.outbox, entry)));
  }

  /** @param {number | number[]} given of several, those that are no longer rejected are skipped */
  async discard(given) {
    const named = new Set([given].flat());
    if (Array.isArray(given) && !given.every(Number.isSafeInteger))
      throw invalid('clientSeq', 'discard takes the clientSeq of a rejected event, or an array of them');
    const units = unitsOf(this.#deps.outbox.rejected.map(({ entry }) => entry)).filter((unit) =>
      unit.some(({ seq }) => named.has(seq)),
    );
    const others = units.flat().flatMap(({ seq }) => (named.has(seq) ? [] : seq));
    const mayBeGone = Array.isArray(given) || this.#discardedAlong.delete(given);
    for (const seq of others) this.#discardedAlong.add(seq);
    if (!(await this.#discard([...named, ...others])) && !mayBeGone)
      throw new VarveError('NOT_FOUND', `no event ${given} is held as rejected`, { clientSeq: given });
  }

  /** @param {number[]} seqs */
  async #discard(seqs) {
    const found = await this.#deps.store.discard(seqs);
    if (found)
      seqs.forEach((clientSeq, i) => this.#deps.tab.publish({ t: 'discarded', clientSeq, seqs: i === 0 ? seqs : [] }));
    return found;
  }

  /**
   * Withheld events were in the log, and a notice cannot name them. So any later one covers those of its source.
   * @param {any[]} events
   */
  pulled(events) {
    const { outbox, store, reporter } = this.#deps;
    for (const notice of events.filter(({ type }) => type === NOTICE)) {
      const erased = outbox.rejected.flatMap(({ entry }) =>
        entry.withheld && entry.source === notice.source && supersedes(notice, entry) ? entry.seq : [],
      );
      if (erased.length > 0) this.discard(erased).then(() => store.scrubSoon(), reporter.storeFailed);
    }
  }

  /** @param {unknown} given anything but a list of numbers means all, because `retry` may be an event's listener */
  async retry(given) {
    const { store, tab, outbox } = this.#deps;
    await outbox.saveMarks();
    await store.again(Array.isArray(given) && given.every(Number.isSafeInteger) ? given : undefined);
    tab.publish({ t: 'reload' });
    tab.publish({ t: 'retry' });
    await outbox.reloading;
  }
}

export { Rejections };
