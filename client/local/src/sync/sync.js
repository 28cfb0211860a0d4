// @ts-check
import { plainError, VarveError } from '../errors.js';
/** @import { Login } from '../login/login.js' */
/** @import { WriteQueue } from '../replica/write-queue.js' */
/** @import { Store } from '../store/store.js' */
/** @import { LeaderState, Messages } from '../tabs/messages.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Tab } from '../tabs/tab.js' */
/** @import { Connection } from './connection.js' */
/** @import { Feeds } from './feeds.js' */
/** @import { Grants } from './grants.js' */
/** @import { Keep } from './keep.js' */
/** @import { PushLoop } from './push-loop.js' */
/** @import { StreamLoop } from './stream-loop.js' */
/** @import { Subscriptions } from './subscriptions.js' */

/** @param {number} count */
const leftOutError = (count) =>
  new VarveError(
    'TOO_MANY_SOURCES',
    `the stream has no capacity for ${count} of the sources, lists and kept prefixes, which are not updated; open views come first`,
  );

/** Runs the push and stream loops while this tab leads, and otherwise tracks the leader's state. */
class Sync {
  #deps;
  /** @type {PushLoop | undefined} */
  push;
  /** @type {StreamLoop | undefined} */
  stream;
  /** @type {{push?: VarveError | null, stream?: VarveError | null}} */
  #errors = {};
  #hasStarted = false;

  /**
   * @param {object} deps
   * @param {Store} deps.store
   * @param {Tab} deps.tab
   * @param {Reporter} deps.reporter
   * @param {Connection} deps.connection
   * @param {Login} deps.login
   * @param {Grants} deps.grants
   * @param {WriteQueue} deps.writes
   * @param {Subscriptions} deps.subscriptions
   * @param {Keep} deps.keep
   * @param {Feeds} deps.feeds
   * @param {() => [PushLoop, StreamLoop]} deps.createLoops
   */
  constructor(deps) {
    this.#deps = deps;
    deps.connection.onRetryAll.add(() => [this.push, this.stream].forEach((loop) => loop?.hurry()));
  }

  /** @param {AbortSignal} signal */
  async lead(signal) {
    if (signal.aborted) return;
    const { tab, keep, grants, subscriptions, createLoops } = this.#deps;
    [this.push, this.stream] = createLoops();
    tab.leads = true;
    this.#hasStarted = false;
    this.#errors = {};
    tab.publish({ t: 'who' });
    grants.invalidate();
    keep.update();
    await Promise.all([this.push.run(signal), this.stream.run(signal)]);
    this.push = this.stream = undefined;
    tab.leads = false;
    tab.post({ t: 'hi' });
    keep.update();
    subscriptions.announce();
  }

  /**
   * Takes the leading tab's state, and returns whether it has changed.
   * @param {LeaderState} state
   */
  follow(state) {
    const { tab, connection, keep, feeds, subscriptions, reporter } = this.#deps;
    const before = tab.leader;
    if (JSON.stringify(state) === JSON.stringify(before)) return false;
    tab.leader = state;
    if ((before.offline && !state.offline) || (state.grantsTag !== undefined && state.grantsTag !== before.grantsTag))
      connection.retryReads();
    if (state.leftOut?.length && !before.leftOut?.length) reporter.notify(leftOutError(state.leftOut.length));
    subscriptions.leftOut = new Set(state.leftOut);
    keep.update();
    feeds.update();
    return true;
  }

  /** Recomputes and broadcasts the state, if this tab leads. */
  refresh() {
    const { tab, keep } = this.#deps;
    keep.checkProgress();
    if (this.stream === undefined) return;
    const { isOpen, isIdle, leftOut, grantsTag } = this.stream;
    const error = this.#errors.push ?? this.#errors.stream;
    const sync = {
      offline: Boolean(error) && !isOpen,
      started: this.#hasStarted,
      idle: isIdle && !keep.isBehind,
      error: plainError(error ?? (leftOut.length > 0 ? leftOutError(leftOut.length) : undefined)),
      grantsTag,
      leftOut,
      ...keep.report,
    };
    if (this.follow(sync)) tab.post({ t: 'sync', sync });
  }

  answer() {
    const { tab, connection } = this.#deps;
    if (!tab.leads) return;
    tab.post({ t: 'sync', sync: tab.leader });
    tab.post({ t: 'simulate', on: connection.isSimulatedOffline });
  }

  /** @param {Messages['open']} message */
  opened({ tab: id, scopes, viewed }) {
    const { tab, writes } = this.#deps;
    this.stream?.opened(id, scopes, viewed);
    if (!tab.leads || id === tab.id) return;
    tab.onGone(id, () => this.stream?.tabGone(id));
    // That tab's views start from the store.
    writes.flush(
      ({ scope, isKept = false }, { isUrgent }) => isKept && (isUrgent || viewed?.includes(scope.id) === true),
    );
  }

  /**
   * Records the outcome of a loop's attempt: null is a success.
   * @type {(loop: 'push' | 'stream', error: VarveError | null) => void}
   */
  attempted(loop, error) {
    const { reporter, login } = this.#deps;
    const before = this.#errors[loop];
    this.#errors[loop] = error;
    this.#hasStarted ||= loop === 'push' && error === null;
    if (error !== null && error.code !== before?.code && error.code !== 'OTHER_USER') reporter.notify(error);
    login.failed(error);
    reporter.changed();
  }

  /**
   * Makes the leading tab check whether the log has been replaced.
   * @param {boolean} rebase whether the log ends before this device's position
   */
  recheck(rebase) {
    const { tab, writes, store } = this.#deps;
    if (this.push === undefined) return tab.post({ t: 'doubt', rebase });
    this.push.recheck();
    if (rebase) writes.run(() => store.replica.clear()).then(() => tab.publish({ t: 'rebase' }));
  }
}

export { Sync };
