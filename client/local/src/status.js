// @ts-check
import { asVarveError, closedError, plainError, VarveError } from './errors.js';
import { callListener, coalesced, Listeners } from './listeners.js';
/** @import { Client } from './client.js' */

/** What the application learns about syncing: `status`, `onError` and `drained()`. */
class Status {
  #client;
  /** @type {object | undefined} shown until `retry()` */
  #report;
  /** @type {{resolve: (value?: unknown) => void, reject: (error: Error) => void}[]} */
  #draining = [];
  /** @type {object | undefined} */
  #current;
  listeners = new Listeners();

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    client.tab.on('retry', () => (this.#report = undefined));
    client.tab.on('report', ({ error }) => {
      this.#report = error;
      this.notify(new VarveError(error.code, error.detail, error));
      this.changed();
    });
  }

  get current() {
    return (this.#current ??= this.#compute());
  }

  /** @returns {boolean} */
  get isOffline() {
    const { connection, sync, options } = this.#client;
    return connection.isSimulatedOffline || sync.state.offline || options.insecure !== undefined;
  }

  /**
   * Calls this tab's `onError`.
   * @param {VarveError} error
   */
  notify(error) {
    callListener(this.#client.options.onError, error);
  }

  /** @param {unknown} cause of a failure in the background */
  storeFailed(cause) {
    const error = asVarveError(cause, 'STORE_FAILED', 'the store failed');
    if (!this.#client.isClosing || !['CLOSED', 'STORE_LOST'].includes(error.code)) this.notify(error);
  }

  /**
   * Calls `onError` in all tabs, and shows the error until `retry()`.
   * @param {VarveError} error
   */
  report(error) {
    this.#client.tab.publish({ t: 'report', error: plainError(error) });
  }

  /** @param {string} dropped what the log has too */
  reportFull(dropped) {
    this.report(new VarveError('QUOTA_EXCEEDED', `the store is full, and has dropped ${dropped}: data may be missing offline`));
  }

  changed = coalesced(() => {
    const { sync, views, signal } = this.#client;
    if (!signal.aborted) sync.refresh();
    const status = this.#compute();
    this.#checkDrained();
    if (JSON.stringify(status) === JSON.stringify(this.#current)) return;
    this.#current = status;
    if (this.isOffline) for (const view of views.all) view.checkReady();
    if (!signal.aborted) this.listeners.emit(status);
  });

  #compute() {
    const { outbox: { counts }, options: { insecure }, appends, sync, subscriptions, verdicts, keep, grants, login, connection } = this.#client;
    const readError = [...subscriptions.all, verdicts, keep].find(({ error }) => error)?.error;
    // A released gateway answers 404, and syncs all the same.
    const grantsError = grants.isFollowed && grants.error?.status !== 404 ? grants.error : undefined;
    const error = plainError(insecure ?? login.error ?? appends.error ?? sync.state.error ?? readError ?? this.#report ?? grantsError);
    const isBusy = counts.pending + counts.void > 0 || !sync.state.started || !sync.state.idle || sync.state.error !== undefined;
    let state = 'online';
    if (insecure) state = 'insecure-context';
    else if (this.isOffline) state = 'offline';
    else if (counts.rejected > 0) state = 'rejected';
    else if (isBusy || keep.isWaiting || subscriptions.behind.length > 0) state = 'syncing';
    return Object.freeze({ state, pending: counts.pending, rejected: counts.rejected, ...(error && { error }), simulatedOffline: connection.isSimulatedOffline, leader: sync.leads });
  }

  drained() {
    return new Promise((resolve, reject) => {
      this.#draining.push({ resolve, reject });
      this.changed();
    });
  }

  #checkDrained() {
    const { outbox, appends, signal } = this.#client;
    const isDrained = outbox.counts.pending + outbox.counts.void === 0 && !appends.storing && !outbox.reloading;
    if (this.#draining.length === 0 || (!isDrained && !signal.aborted)) return;
    const entry = outbox.rejected[0]?.entry;
    const error = isDrained ? entry && new VarveError('REJECTED', `event ${entry.seq} was refused for good: ${entry.problem.code}: ${entry.problem.detail}`, { clientSeq: entry.seq }) : closedError();
    for (const { resolve, reject } of this.#draining.splice(0)) {
      if (error) reject(error);
      else resolve();
    }
  }
}

export { Status };
