// @ts-check
import { Wakeup } from '../waiting.js';
import { claimsOf } from './users.js';
/** @import { Tab } from '../tabs/tab.js' */
/** @import { Users } from './users.js' */

const LOGIN_ERRORS = new Set(['LOGIN_FAILED', 'UNAUTHENTICATED']);

/** How long a denied push waits for a tab with a newer login, and for how long that covers further denials. */
const HANDOVER_MS = 1_000;
const HANDOVER_INTERVAL_MS = 5_000;

/**
 * The user's login across tabs. Each tab may have a token of its own, and none is sent to another. Instead, a leader that is
 * denied announces when its token expires, and a tab with a later one takes over.
 */
class Login {
  #deps;
  /** @type {unknown} the last token that the gateway did not accept */
  #invalid;
  #offeredAt = 0;

  /**
   * @param {object} deps
   * @param {Tab} deps.tab
   * @param {Users | undefined} deps.users
   * @param {{lastLogin: unknown}} deps.gateway
   */
  constructor(deps) {
    this.#deps = deps;
  }

  /** @param {{code: string} | null | undefined} error of the leader's push or stream */
  failed(error) {
    if (!LOGIN_ERRORS.has(error?.code ?? '')) return;
    this.#invalid = this.#deps.gateway.lastLogin;
    this.#deps.tab.post({ t: 'denied', expires: 0 });
  }

  /** Reports a permission error to all tabs. */
  denied() {
    const { tab, gateway } = this.#deps;
    tab.publish({ t: 'denied', expires: tab.leads ? claimsOf(gateway.lastLogin).exp : undefined });
  }

  /**
   * Gives a tab with a newer login time to take over, which aborts the signal.
   * @param {AbortSignal} signal
   */
  async offerLead(signal) {
    const { tab, gateway } = this.#deps;
    if (Math.abs(Date.now() - this.#offeredAt) < HANDOVER_INTERVAL_MS) return;
    this.#offeredAt = Date.now();
    this.denied();
    if (!tab.isAlone && gateway.lastLogin) await new Wakeup().wait(signal, HANDOVER_MS);
  }

  /** @param {number} expires */
  async takeOverIfNewer(expires) {
    const { tab, users } = this.#deps;
    if (tab.leads) return;
    const token = await users?.token().catch(() => undefined);
    if (!tab.leads && token !== this.#invalid && claimsOf(token).exp > expires) tab.takeOver();
  }
}

export { Login };
