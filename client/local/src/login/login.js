// @ts-check
import { VarveError } from '../errors.js';
import { unsentError } from '../store/places.js';
import { Wakeup } from '../waiting.js';
import { claimsOf } from './users.js';
/** @import { Client } from '../client.js' */

const LOGIN_ERRORS = new Set(['LOGIN_FAILED', 'UNAUTHENTICATED']);

/** How long a denied push waits for a tab with a newer login, and for how long that covers further denials. */
const HANDOVER_MS = 1_000;
const HANDOVER_INTERVAL_MS = 5_000;

/**
 * The user's login across tabs. Each tab may have a token of its own, and none is sent to another. Instead, a leader that is
 * denied announces when its token expires, and a tab with a later one takes over.
 */
class Login {
  #client;
  /** @type {unknown} the last token that the gateway did not accept */
  #invalid;
  #offeredAt = 0;
  /** @type {VarveError | undefined} why this tab was closed */
  error;

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    const { tab } = client;
    tab.on('signed-out', () => this.#closeWith(new VarveError('SIGNED_OUT', 'another tab signed out')));
    tab.on('claimed', () => client.options.users?.claimedElsewhere().catch(() => {})); // onOtherUser reports it
    tab.on('denied', ({ expires }) => expires !== undefined && this.#takeOverIfNewer(expires));
    tab.on('hi', ({ runs }) => !runs && client.sync.leads && this.failed(client.sync.state.error));
  }

  start() {
    const { tab, options: { users } } = this.#client;
    if (users === undefined) return;
    users.onClaimed = () => tab.post({ t: 'claimed' });
    users.onOtherUser = (error) => this.#closeWith(error);
    if (users.isClaimed) users.onClaimed();
  }

  /** @param {VarveError} error */
  #closeWith(error) {
    if (this.#client.isClosing) return;
    this.error = error;
    this.#client.status.changed();
    this.#close();
    this.#client.status.notify(error);
  }

  #close() {
    const closing = this.#client.close();
    for (const view of this.#client.views.all) view.clear();
    return closing;
  }

  /** @param {{code: string} | null | undefined} error of the leader's push or stream */
  failed(error) {
    if (!LOGIN_ERRORS.has(error?.code ?? '')) return;
    this.#invalid = this.#client.gateway.lastLogin;
    this.#client.tab.post({ t: 'denied', expires: 0 });
  }

  /** Reports a permission error to all tabs. */
  denied() {
    const { tab, sync, gateway } = this.#client;
    tab.publish({ t: 'denied', expires: sync.leads ? claimsOf(gateway.lastLogin).exp : undefined });
  }

  /**
   * Gives a tab with a newer login time to take over, which aborts the signal.
   * @param {AbortSignal} signal
   */
  async offerLead(signal) {
    const { store, gateway } = this.#client;
    if (Math.abs(Date.now() - this.#offeredAt) < HANDOVER_INTERVAL_MS) return;
    this.#offeredAt = Date.now();
    this.denied();
    if (store.shared && gateway.lastLogin) await new Wakeup().wait(signal, HANDOVER_MS);
  }

  /** @param {number} expires */
  async #takeOverIfNewer(expires) {
    const { sync, tab, options: { users } } = this.#client;
    if (sync.leads) return;
    const token = await users?.token().catch(() => undefined);
    if (!sync.leads && token !== this.#invalid && claimsOf(token).exp > expires) tab.takeOver();
  }

  async signOut({ discardUnsent = false } = {}) {
    const client = this.#client;
    await client.appends.storing;
    const { pending, rejected } = client.outbox.counts;
    if (pending + rejected > 0 && !discardUnsent) throw unsentError(pending + rejected);
    client.tab.post({ t: 'signed-out' });
    // Close first, or a request in flight would sign in again.
    await this.#close();
    await client.gateway.signOut();
    await client.options.onSignOut?.(discardUnsent);
  }
}

export { Login };
