// @ts-check
import { closedError, plainError, VarveError } from './errors.js';
import { coalesced, Listeners } from './listeners.js';
/** @import { Appends } from './outbox/appends.js' */
/** @import { Outbox } from './outbox/outbox.js' */
/** @import { Replica } from './replica/replica.js' */
/** @import { Connection } from './sync/connection.js' */
/** @import { Feeds } from './sync/feeds.js' */
/** @import { Grants } from './sync/grants.js' */
/** @import { Keep } from './sync/keep.js' */
/** @import { Subscriptions } from './sync/subscriptions.js' */
/** @import { Sync } from './sync/sync.js' */
/** @import { Verdicts } from './sync/verdicts.js' */
/** @import { Tab } from './tabs/tab.js' */
/** @import { Views } from './views/views.js' */

/** What the application learns about syncing: `status` and `drained()`. */
class Status {
  #deps;
  /** @type {object | undefined} shown until `retry()` */
  report;
  /** @type {VarveError | undefined} why this tab was closed */
  closedBy;
  /** @type {{resolve: (value?: unknown) => void, reject: (error: Error) => void}[]} */
  #draining = [];
  /** @type {object | undefined} */
  #current;
  listeners = new Listeners();

  /**
   * @param {object} deps
   * @param {Tab} deps.tab
   * @param {Connection} deps.connection
   * @param {Outbox} deps.outbox
   * @param {Appends} deps.appends
   * @param {Replica} deps.replica
   * @param {Views} deps.views
   * @param {Grants} deps.grants
   * @param {Verdicts} deps.verdicts
   * @param {Subscriptions} deps.subscriptions
   * @param {Keep} deps.keep
   * @param {Feeds} deps.feeds
   * @param {Sync} deps.sync
   * @param {AbortSignal} deps.signal
   * @param {VarveError | undefined} deps.insecure
   */
  constructor(deps) {
    this.#deps = deps;
  }

  get current() {
    return (this.#current ??= this.#compute());
  }

  changed = coalesced(() => {
    const { sync, views, grants, connection, feeds, subscriptions, signal } = this.#deps;
    // Both call again when they are done.
    if (feeds.isUpdating || subscriptions.isAnnouncing) return;
    if (!signal.aborted) sync.refresh();
    if (feeds.isUpdating) return;
    const status = this.#compute();
    this.#checkDrained();
    if (JSON.stringify(status) === JSON.stringify(this.#current)) return;
    this.#current = status;
    if (connection.isOffline) for (const waiting of [...views.all, grants]) waiting.checkReady();
    if (!signal.aborted) this.listeners.emit(status);
  });

  #compute() {
    const { tab, outbox, insecure, appends, subscriptions, verdicts, keep, grants, connection } = this.#deps;
    const { pending, rejected } = outbox.counts;
    const readError = [...subscriptions.all, verdicts, keep, ...keep.stalled].find(({ error }) => error)?.error;
    const grantsError = grants.isFollowed ? grants.error : undefined;
    const error = plainError(
      insecure ?? this.closedBy ?? appends.error ?? tab.leader.error ?? readError ?? this.report ?? grantsError,
    );
    let state = 'online';
    if (insecure) state = 'insecure-context';
    else if (connection.isOffline) state = 'offline';
    else if (rejected > 0) state = 'rejected';
    else if (this.#isSyncing) state = 'syncing';
    return Object.freeze({
      state,
      pending,
      rejected,
      ...(error && { error }),
      simulatedOffline: connection.isSimulatedOffline,
      leader: tab.leads,
    });
  }

  get #isSyncing() {
    const {
      tab: { leader },
      outbox: { counts },
      subscriptions,
      keep,
      replica,
      views,
    } = this.#deps;
    if (counts.pending + counts.void > 0 || !leader.started || !leader.idle || leader.error !== undefined) return true;
    if (keep.isWaiting || subscriptions.behind.length > 0) return true;
    return (
      replica.all.some((open) => open.isBehind && !open.feed?.error) ||
      [...views.all].some(({ fold }) => fold.isUpdating)
    );
  }

  drained() {
    return new Promise((resolve, reject) => {
      this.#draining.push({ resolve, reject });
      this.changed();
    });
  }

  #checkDrained() {
    const { outbox, appends, signal } = this.#deps;
    const isDrained = outbox.counts.pending + outbox.counts.void === 0 && !appends.storing && !outbox.reloading;
    if (this.#draining.length === 0 || (!isDrained && !signal.aborted)) return;
    const entry = outbox.rejected[0]?.entry;
    const error = isDrained
      ? entry &&
        new VarveError(
          'REJECTED',
          `event ${entry.seq} was refused for good: ${entry.problem.code}: ${entry.problem.detail}`,
          { clientSeq: entry.seq },
        )
      : closedError();
    for (const { resolve, reject } of this.#draining.splice(0)) {
      if (error) reject(error);
      else resolve();
    }
  }
}

export { Status };
