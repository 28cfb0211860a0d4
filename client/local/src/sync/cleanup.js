// @ts-check
import { VarveError } from '../errors.js';
import { deleteUnkept, deleteUnused } from '../store/unkept-data.js';
/** @import { Replica } from '../replica/replica.js' */
/** @import { WriteQueue } from '../replica/write-queue.js' */
/** @import { Store } from '../store/store.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Tab } from '../tabs/tab.js' */
/** @import { Connection } from './connection.js' */

/** The first views read before it. */
const START_DELAY_MS = 1000;

/** Decides when the store loses what this page does not keep. */
class Cleanup {
  #deps;
  #hasMadeSpace = false;

  /** @param {{store: Store, tab: Tab, reporter: Reporter, connection: Connection, writes: WriteQueue, replica: Replica, signal: AbortSignal, prefixes: string[], histories: string[]}} deps */
  constructor(deps) {
    this.#deps = deps;
  }

  start() {
    const { store, writes, signal } = this.#deps;
    /** @type {any} */
    const timer = setTimeout(() => signal.aborted || writes.run(() => deleteUnused(store, this.#deps)), START_DELAY_MS);
    timer.unref?.();
  }

  /** Resolves with whether it deleted anything. It does so once, or tabs that keep different prefixes would take turns. */
  async makeSpace() {
    const { store, tab, reporter, connection, replica, prefixes, histories } = this.#deps;
    if (this.#hasMadeSpace) return false;
    this.#hasMadeSpace = true;
    const viewed = replica.all.map(({ scope }) => scope.name);
    const hadAny = await deleteUnkept(store, {
      histories: [...histories, ...(tab.leader.histories ?? [])],
      names: [...replica.states].flatMap(({ reducer }) => reducer.cacheAs ?? []),
      // Without `keep`, no rows have left it.
      prefixes: prefixes.length > 0 ? [...prefixes, ...(tab.leader.keep ?? []), ...viewed] : undefined,
      logIdentity: connection.logIdentity,
    });
    if (hadAny)
      reporter.notify(new VarveError('QUOTA_EXCEEDED', 'the store is full, and has dropped what it does not keep'));
    return hadAny;
  }
}

export { Cleanup };
