// @ts-check
import { VarveError } from '../errors.js';
import { LIMITS } from '../limits.js';
import { Listeners } from '../listeners.js';
import { Backoff, deadline } from '../waiting.js';
/** @import { DEFAULT_TIMING } from '../limits.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Tab } from '../tabs/tab.js' */
/** @import { Gateway } from './gateway.js' */

/** Refused because of what the client is, not of what it sent. */
const REFUSED_CLIENT = new Set(['CLIENT_UNKNOWN', 'CLIENT_REVOKED']);

/** This tab's requests: whether any may go out, to which log, and when failed ones are retried. */
class Connection {
  #deps;
  #requests = new AbortController();
  #renewedAt = 0;
  isSimulatedOffline = false;
  /** @type {string | null} */
  logIdentity = null;
  /** Called when failed reads may work again. */
  onRetryReads = new Listeners();
  /** Called when every backoff ends. */
  onRetryAll = new Listeners();

  /**
   * @param {object} deps
   * @param {Gateway} deps.gateway
   * @param {Tab} deps.tab
   * @param {Reporter} deps.reporter
   * @param {typeof DEFAULT_TIMING} deps.timing
   * @param {AbortSignal} deps.signal
   * @param {boolean} deps.isInsecure
   * @param {() => void} deps.onOtherLog
   */
  constructor(deps) {
    this.#deps = deps;
  }

  /** @param {boolean} on */
  simulateOffline(on) {
    if (on === this.isSimulatedOffline) return;
    this.isSimulatedOffline = on;
    this.abortRequests();
    this.retryAll();
  }

  get isOffline() {
    return this.isSimulatedOffline || this.#deps.tab.leader.offline || this.#deps.isInsecure;
  }

  get isPaused() {
    return this.isSimulatedOffline || this.#deps.tab.isSuspended || this.#deps.signal.aborted;
  }

  get mayPull() {
    return this.logIdentity !== null && !this.isPaused;
  }

  /** Aborted whenever the open requests must end. */
  get signal() {
    return this.#requests.signal;
  }

  abortRequests() {
    this.#requests.abort();
    this.#requests = new AbortController();
  }

  /**
   * Replaces connections that may have died silently.
   * @param {number} atMostEveryMs
   */
  renew(atMostEveryMs) {
    if (Math.abs(Date.now() - this.#renewedAt) < atMostEveryMs) return;
    this.#renewedAt = Date.now();
    this.abortRequests();
    this.retryAll();
  }

  /** Ends every backoff. */
  retryAll() {
    this.onRetryAll.emit();
    this.retryReads();
    this.#deps.reporter.changed();
  }

  retryReads() {
    this.onRetryReads.emit();
  }

  backoff() {
    return new Backoff(this.#deps.timing);
  }

  /** @type {(error: {code: string, retryAfterMs?: number}, backoff: Backoff) => number} */
  delayAfter(error, backoff) {
    const minimum = REFUSED_CLIENT.has(error.code) ? Math.min(LIMITS.refusedMs, this.#deps.timing.backoffMaxMs) : 0;
    return backoff.next(Math.max(minimum, error.retryAfterMs ?? 0));
  }

  /** @type {(method: string, path: string, options: any) => Promise<any>} */
  async request(method, path, options) {
    if (this.isPaused) throw new VarveError('ABORTED', 'the client is offline, suspended or closed');
    return this.#deps.gateway.json(method, path, { signal: this.signal, ...options });
  }

  /**
   * Reads from the log that this tab knows.
   * @type {(path: string, parameters: object, signal: AbortSignal) => Promise<any>}
   */
  async pull(path, parameters, signal) {
    const { logIdentity } = this;
    const both = deadline(Infinity, signal, this.signal);
    try {
      const page = await this.request('GET', path, { parameters: { ...parameters, logIdentity }, signal: both.signal });
      if (page.logIdentity !== logIdentity)
        throw new VarveError('LOG_IDENTITY_MISMATCH', `the log is ${page.logIdentity}, not ${logIdentity}`);
      return page;
    } catch (/** @type {any} */ error) {
      if (error.code === 'LOG_IDENTITY_MISMATCH') this.#deps.onOtherLog();
      throw error;
    } finally {
      both.done();
    }
  }
}

export { Connection };
