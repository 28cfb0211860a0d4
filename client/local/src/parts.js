// @ts-check
import { Intents } from './intents/intents.js';
import { Login } from './login/login.js';
import { Appends } from './outbox/appends.js';
import { Outbox } from './outbox/outbox.js';
import { Rejections } from './outbox/rejections.js';
import { Replica } from './replica/replica.js';
import { SyncTimes } from './replica/sync-times.js';
import { WriteQueue } from './replica/write-queue.js';
import { Status } from './status.js';
import { Cleanup } from './sync/cleanup.js';
import { Connection } from './sync/connection.js';
import { Feeds } from './sync/feeds.js';
import { Grants } from './sync/grants.js';
import { Keep } from './sync/keep.js';
import { PushLoop } from './sync/push-loop.js';
import { Retirement } from './sync/retirement.js';
import { SentEvents } from './sync/sent-events.js';
import { StreamLoop } from './sync/stream-loop.js';
import { Subscriptions } from './sync/subscriptions.js';
import { Sync } from './sync/sync.js';
import { Verdicts } from './sync/verdicts.js';
import { deleteWithdrawn } from './sync/withdrawals.js';
import { Reporter } from './tabs/reporter.js';
import { Views } from './views/views.js';
/** @import { VarveError } from './errors.js' */
/** @import { Kept } from './keep-option.js' */
/** @import { DEFAULT_TIMING, LOG_LIMITS } from './limits.js' */
/** @import { ClientKeys } from './login/identity.js' */
/** @import { Users } from './login/users.js' */
/** @import { Loaded } from './outbox/outbox.js' */
/** @import { Places } from './store/places.js' */
/** @import { Store } from './store/store.js' */
/** @import { Gateway } from './sync/gateway.js' */
/** @import { Tab } from './tabs/tab.js' */

/**
 * @typedef {object} ClientOptions the options of `openVarve`, checked and with their defaults, and what it has opened
 * @property {Store} store
 * @property {Gateway} gateway
 * @property {Places} places
 * @property {Users} [users]
 * @property {ClientKeys} [identity]
 * @property {VarveError} [insecure] why this page can neither store nor sync
 * @property {string} name shared by the tabs of one store
 * @property {typeof DEFAULT_TIMING} timing
 * @property {typeof LOG_LIMITS} limits
 * @property {boolean} overlay
 * @property {boolean} [stampEvents]
 * @property {Kept} [keep]
 * @property {number} [maxSentBytes]
 * @property {(error: VarveError) => void} [onError]
 * @property {(rejected: object) => void} [onRejected]
 * @property {string | ((rejected: object) => unknown)} whenRejected
 * @property {(known: string | null, logIdentity: string) => Promise<void>} onLog
 * @property {() => Promise<void>} [onClose]
 * @property {(discardUnsent: boolean) => Promise<void>} [onSignOut]
 */

/**
 * The parts of one open store in one tab. Each gets the earlier parts that it needs, and reaches later ones only through
 * the callbacks here.
 */
class Parts {
  /**
   * @param {ClientOptions} options
   * @param {{tab: Tab, closing: AbortSignal, signal: AbortSignal, requireWritable: () => void}} lifecycle
   */
  constructor(options, { tab, closing, signal, requireWritable }) {
    const { store, gateway, timing, limits, users, places, insecure, overlay, maxSentBytes } = options;
    const { onError, onRejected, whenRejected, onLog } = options;
    const { prefixes = [], histories = [] } = options.keep ?? {};
    /** @type {string} */
    const clientId = options.identity?.clientId ?? '';
    /** @type {Views['replaceOwn']} */
    const onReplaced = (before, after) => this.views.replaceOwn(before, after);
    /** @type {() => void} */
    const onChange = () => this.feeds.update();

    this.tab = tab;
    const sent = (this.sent = new SentEvents(clientId));
    const reporter = (this.reporter = new Reporter({
      tab,
      closing,
      onError,
      onChange: () => this.status.changed(),
      onFull: () => this.writes.run(() => this.cleanup.makeSpace()),
    }));
    const common = { store, tab, reporter, timing, clientId, signal };
    const login = (this.login = new Login({ tab, users, gateway }));
    const connection = (this.connection = new Connection({
      ...common,
      gateway,
      isInsecure: insecure !== undefined,
      onOtherLog: () => this.sync.recheck(false),
    }));

    const intents = (this.intents = new Intents({
      ...common,
      log: connection,
      isViewed: (intent) => this.#isViewed(intent),
      onChange: () => this.#intentsChanged(),
    }));
    const outbox = (this.outbox = new Outbox({
      ...common,
      intents,
      onReplaced,
      onCommitted: () => this.writes.flushSoon(),
      onLoaded: (loaded) => this.#outboxLoaded(loaded),
    }));
    const appends = (this.appends = new Appends({
      ...common,
      outbox,
      intents,
      places,
      users,
      limits,
      network: connection,
      requireWritable,
      stampEvents: options.stampEvents ?? false,
      deleteUnkept: () => this.cleanup.makeSpace(),
      onReplaced,
      onShown: () => this.views.notifyImmediately(),
    }));
    const rejections = (this.rejections = new Rejections({ ...common, outbox, whenRejected, onRejected }));

    const writes = (this.writes = new WriteQueue({
      ...common,
      log: connection,
      outbox,
      intents,
      beginRetirement: () => this.retirement.begin(),
    }));
    const times = (this.times = new SyncTimes({ store, log: connection }));
    const replica = (this.replica = new Replica({
      ...common,
      log: connection,
      writes,
      outbox,
      keptHistories: histories,
      partsOf: (scope) => this.grants.partsOf(scope),
      onChange,
      onRead: (open) => this.feeds.hasRead(open),
    }));
    this.cleanup = new Cleanup({ ...common, connection, writes, replica, prefixes, histories });
    const views = (this.views = new Views({
      reporter,
      replica,
      times,
      outbox,
      appends,
      intents,
      network: connection,
      keptPrefixes: prefixes,
      overlay,
    }));

    const grants = (this.grants = new Grants({
      ...common,
      connection,
      gateway,
      intents,
      onUpdate: () => this.#grantsUpdated(),
      onRefreshed: (...answer) =>
        deleteWithdrawn({ store, tab, grants: this.grants, intents, writes, replica }, ...answer),
    }));
    const verdicts = (this.verdicts = new Verdicts({ ...common, connection, intents, outbox, replica, grants }));
    const subscriptions = (this.subscriptions = new Subscriptions({
      ...common,
      connection,
      writes,
      onProgress: (scope) => this.feeds.progressed(scope),
      onDenied: () => login.denied(),
      observe: (events) =>
        events.length > 0 && [intents, verdicts, outbox, rejections].forEach((part) => part.pulled(events)),
    }));
    const retirement = (this.retirement = new Retirement({
      ...common,
      log: connection,
      outbox,
      replica,
      grants,
      subscriptions,
      maxSentBytes,
    }));
    const forSinks = { ...common, connection, intents, writes, replica, grants, subscriptions, retirement };
    const keep = (this.keep = new Keep({ ...forSinks, prefixes, histories, onChange }));
    const feeds = (this.feeds = new Feeds({ ...forSinks, keep }));

    /** @type {() => [PushLoop, StreamLoop]} */
    const createLoops = () => {
      const forLoops = { ...common, connection, gateway, login, intents, grants, verdicts, sent, sync: this.sync };
      const storeKept = () => prefixes.length > 0 && writes.flush(({ isKept = false }) => isKept);
      return [new PushLoop({ ...forLoops, places, rejections, onLog }), new StreamLoop({ ...forLoops, storeKept })];
    };
    const sync = (this.sync = new Sync({ ...forSinks, login, keep, feeds, createLoops }));
    this.status = new Status({ ...forSinks, outbox, appends, views, verdicts, keep, feeds, sync, insecure });
  }

  /** @type {(intent: {source?: string, key?: string}) => boolean} */
  #isViewed(intent) {
    return this.views.showing(intent).length > 0;
  }

  #intentsChanged() {
    for (const view of this.views.all) view.intentsChanged();
    this.verdicts.wake();
    if (this.intents.awaitingGrants.length > 0) this.grants.invalidate();
  }

  #grantsUpdated() {
    // A stream needs a source, and every client may read its own verdicts.
    if (this.grants.isFollowed && this.grants.hasFetched) this.verdicts.follow();
    this.keep.update();
  }

  /** @param {Loaded} loaded */
  #outboxLoaded({ bufferId, firstUnsent, logIdentity, isSameBuffer, hasMissed }) {
    const { connection } = this;
    this.sent.use(bufferId, firstUnsent);
    // A tab in the back/forward cache misses the message about a restore.
    if (!isSameBuffer && ![null, logIdentity].includes(connection.logIdentity))
      this.tab.emit({ t: 'reset', logIdentity });
    connection.logIdentity ??= logIdentity;
    if (hasMissed) this.replica.reread();
    this.sync.push?.wake();
  }
}

export { Parts };
