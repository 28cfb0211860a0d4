// @ts-check
import { closedError } from './errors.js';
import { Intents } from './intents/intents.js';
import { Verdicts } from './sync/verdicts.js';
import { Grants } from './sync/grants.js';
import { Login } from './login/login.js';
import { Appends } from './outbox/appends.js';
import { Outbox } from './outbox/outbox.js';
import { Rejections } from './outbox/rejections.js';
import { Keep } from './sync/keep.js';
import { Replica } from './replica/replica.js';
import { Status } from './status.js';
import { Connection } from './sync/connection.js';
import { SentEvents } from './sync/sent-events.js';
import { Subscriptions } from './sync/subscriptions.js';
import { Sync } from './sync/sync.js';
import { Tab } from './tabs/tab.js';
import { Views } from './views/views.js';
/** @import { VarveError } from './errors.js' */
/** @import { DEFAULT_TIMING, LOG_LIMITS } from './limits.js' */
/** @import { ClientKeys } from './login/identity.js' */
/** @import { Users } from './login/users.js' */
/** @import { Places } from './store/places.js' */
/** @import { Store } from './store/store.js' */
/** @import { Gateway } from './sync/gateway.js' */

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
 * @property {'all' | string[]} [keep]
 * @property {(error: VarveError) => void} [onError]
 * @property {(rejected: object) => void} [onRejected]
 * @property {string | ((rejected: object) => unknown)} whenRejected
 * @property {(known: string | null, logIdentity: string) => Promise<void>} onLog
 * @property {() => Promise<void>} [onClose]
 * @property {(discardUnsent: boolean) => Promise<void>} [onSignOut]
 */

/** The parts of one open store in one tab. They handle the tabs' messages in the order in which they are created. */
class Client {
  #stop = new AbortController();
  /** @type {Promise<void> | undefined} */
  #closing;
  /** Aborted once a closing client has stored its last writes. */
  signal = this.#stop.signal;

  /** @param {ClientOptions} options */
  constructor(options) {
    this.options = options;
    this.store = options.store;
    this.gateway = options.gateway;
    this.timing = options.timing;
    /** @type {string} */
    this.clientId = options.identity?.clientId ?? '';
    this.tab = new Tab(this);
    this.status = new Status(this);
    this.connection = new Connection(this);
    this.login = new Login(this);
    this.grants = new Grants(this);
    this.outbox = new Outbox(this);
    this.appends = new Appends(this);
    this.rejections = new Rejections(this);
    this.intents = new Intents(this);
    this.verdicts = new Verdicts(this);
    this.replica = new Replica(this);
    this.keep = new Keep(this);
    this.views = new Views(this);
    this.sent = new SentEvents(this.clientId);
    this.sync = new Sync(this);
    this.subscriptions = new Subscriptions(this);
  }

  async start() {
    this.store.onScrubError = (error) => this.status.storeFailed(error);
    if (this.options.insecure) this.status.notify(this.options.insecure);
    else {
      this.replica.migrate();
      await this.tab.start();
      this.login.start();
    }
    if (this.keep.prefixes.length > 0) this.grants.follow();
    this.grants.run();
    return this;
  }

  get isClosing() {
    return this.#closing !== undefined;
  }

  requireOpen() {
    if (this.isClosing) throw closedError();
  }

  requireWritable() {
    if (this.options.insecure) throw this.options.insecure;
    this.requireOpen();
  }

  close() {
    return (this.#closing ??= this.#close());
  }

  async #close() {
    this.verdicts.close();
    await this.appends.storing;
    await this.replica.flush();
    this.#stop.abort();
    for (const view of this.views.all) view.close();
    this.gateway?.close();
    await this.tab.resign();
    await this.intents.close();
    this.tab.leave();
    await this.outbox.reloading;
    this.status.changed();
    await this.store.close();
    await this.options.onClose?.();
  }
}

export { Client };
