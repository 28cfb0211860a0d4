// @ts-check
import { plainError } from '../errors.js';
import { LIMITS } from '../limits.js';
import { inOwnTask } from '../waiting.js';
import { PushLoop } from './push-loop.js';
import { StreamLoop } from './stream-loop.js';
/** @import { Client } from '../client.js' */
/** @import { VarveError } from '../errors.js' */

/**
 * @typedef {object} SyncState what the leading tab reports to the others
 * @property {boolean} offline
 * @property {boolean} started the log has answered it
 * @property {boolean} idle
 * @property {{code: string} | undefined} [error]
 * @property {boolean} [knowsScopes] without it, released tabs take over
 * @property {string[]} [keep] absent if the leader is of a release before 0.6
 * @property {string | undefined} [grantsTag] as its stream reports it
 */

/** Runs the push and stream loops while this tab leads, and otherwise tracks the leader's state. */
class Sync {
  #client;
  /** @type {PushLoop | undefined} */
  #push;
  /** @type {StreamLoop | undefined} */
  #stream;
  /** @type {{push?: VarveError | null, stream?: VarveError | null}} */
  #errors = {};
  #hasStarted = false;
  #tookOverAt = 0;
  /** @type {SyncState} */
  state = { offline: false, started: false, idle: false };

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    const { tab, connection } = client;
    // After the page has reacted: a transaction that is open during a dialog blocks the other tabs.
    tab.on('appended', () => this.leads && inOwnTask(() => this.wakePush()));
    tab.on('discarded', () => this.wakePush());
    tab.on('landed', ({ bufferId, through }) => !this.leads && bufferId === client.outbox.bufferId && client.sent.forgetThrough(through));
    tab.on('identity', () => this.#stream?.wake());
    for (const type of ['reset', 'rebase']) tab.on(type, () => this.#stream?.forget());
    tab.on('doubt', ({ rebase }) => this.leads && this.recheck(rebase));
    tab.on('awake', ({ atMostEveryMs }) => this.leads && connection.renew(atMostEveryMs));
    // During a dialog, Firefox delivers messages, but stops timers and requests.
    tab.on('hi', ({ runs }) => (runs ? setTimeout(() => this.#answer()) : this.#answer()));
    tab.on('sync', ({ sync }) => this.leads || this.#follow(sync));
    tab.on('bye', ({ tab: id }) => this.#stream?.tabGone(id));
    tab.on('open', ({ tab: id, sources, scopes = sources }) => {
      this.#stream?.opened(id, scopes);
      if (this.leads && id !== tab.id) tab.onGone(id, () => this.#stream?.tabGone(id));
    });
  }

  get leads() {
    return this.#stream !== undefined;
  }

  /** @param {AbortSignal} signal */
  async lead(signal) {
    if (signal.aborted) return;
    const { tab, keep, grants, subscriptions } = this.#client;
    this.#push = new PushLoop(this.#client);
    this.#stream = new StreamLoop(this.#client);
    this.#hasStarted = false;
    this.#errors = {};
    tab.publish({ t: 'who' });
    grants.invalidate();
    keep.update();
    await Promise.all([this.#push.run(signal), this.#stream.run(signal)]);
    this.#push = this.#stream = undefined;
    tab.post({ t: 'hi' });
    keep.update();
    subscriptions.announce();
  }

  /** @param {SyncState} state */
  #follow(state) {
    this.#setState(state);
    // A released leader cannot push units. After losing the lead, it answers until its last request has ended.
    if (state.keep !== undefined || Math.abs(Date.now() - this.#tookOverAt) < LIMITS.silentMs) return;
    this.#tookOverAt = Date.now();
    this.#client.tab.takeOver();
  }

  /** @param {SyncState} state */
  #setState(state) {
    const { connection, keep, status, views } = this.#client;
    const before = this.state;
    this.state = state;
    if ((before.offline && !state.offline) || (state.grantsTag !== undefined && state.grantsTag !== before.grantsTag)) connection.retryReads();
    if (state.idle !== before.idle) for (const view of views.all) if (view.subscription.isPassive) view.changed();
    if (JSON.stringify(state.keep) !== JSON.stringify(before.keep)) keep.update();
    status.changed();
  }

  /** Recomputes and broadcasts the state, if this tab leads. */
  refresh() {
    if (this.#stream === undefined) return;
    const { tab, keep, subscriptions } = this.#client;
    const error = this.#errors.push ?? this.#errors.stream;
    const sync = {
      offline: Boolean(error) && !this.#stream.isOpen,
      started: this.#hasStarted,
      idle: this.#stream.isIdle && !keep.isWaiting && !subscriptions.behind.some(({ isBackground }) => isBackground),
      error: plainError(error),
      knowsScopes: true,
      keep: keep.prefixes,
      grantsTag: this.#stream.grantsTag,
    };
    if (JSON.stringify(sync) === JSON.stringify(this.state)) return;
    this.#setState(sync);
    tab.post({ t: 'sync', sync });
  }

  #answer() {
    if (!this.leads) return;
    const { tab, connection } = this.#client;
    tab.post({ t: 'sync', sync: this.state });
    tab.post({ t: 'simulate', on: connection.isSimulatedOffline });
  }

  /**
   * Records the outcome of a loop's attempt: null is a success.
   * @type {(loop: 'push' | 'stream', error: VarveError | null) => void}
   */
  attempted(loop, error) {
    const { status, login } = this.#client;
    const before = this.#errors[loop];
    this.#errors[loop] = error;
    this.#hasStarted ||= loop === 'push' && error === null;
    if (error !== null && error.code !== before?.code && error.code !== 'OTHER_USER') status.notify(error);
    login.failed(error);
    status.changed();
  }

  wakePush() {
    this.#push?.wake();
  }

  hurry() {
    this.#push?.hurry();
    this.#stream?.hurry();
  }

  /**
   * Makes the leading tab check whether the log has been replaced.
   * @param {boolean} rebase whether the log ends before this device's position
   */
  recheck(rebase) {
    const { tab, replica, store } = this.#client;
    if (this.#push === undefined) return tab.post({ t: 'doubt', rebase });
    this.#push.recheck();
    if (rebase) replica.run(() => store.replica.clear()).then(() => tab.publish({ t: 'rebase' }));
  }
}

export { Sync };
