// @ts-check
import { getOrCreate } from '../collections.js';
import { invalid } from '../errors.js';
import { LIMITS } from '../limits.js';
import { onAbort } from '../waiting.js';
import { KeptPrefix } from '../replica/kept-prefix.js';
import { isUnder, outermost, Scope } from '../events/scope.js';
/** @import { Client } from '../client.js' */
/** @import { VarveError } from '../errors.js' */
/** @import { Coverage } from '../store/coverage.js' */

/** More prefixes than this catch up through one stream, which is not compressed, instead of a request each. */
const MAX_PAGED_PREFIXES = 10;

/** The option `keep`: syncs what the user may read under its prefixes, unless the leading tab does. */
class Keep {
  #client;
  /** @type {Map<string, KeptPrefix>} */
  #kept = new Map();
  /** @type {Promise<Coverage> | undefined} */
  #reading;
  #backlog = 0;
  /** @type {VarveError | undefined} */
  error;

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    const { keep = [] } = client.options;
    this.prefixes = keep === 'all' ? [''] : [...keep];
    client.tab.on('withdrawn', ({ scopes }) => {
      for (const kept of this.#kept.values()) if (scopes.some((/** @type {string} */ id) => Scope.of(id).overlaps(kept.scope))) kept.writeFailed();
    });
    onAbort(client.signal, () => this.#kept.forEach((kept) => kept.close()));
  }

  /** Whether the prefixes to sync are still unknown. */
  get isWaiting() {
    return this.prefixes.length > 0 && !this.#client.grants.hasAnswer;
  }

  /** One read for all prefixes that start together. */
  coverage() {
    return (this.#reading ??= this.#client.store.replica.coverage([]).finally(() => (this.#reading = undefined)));
  }

  /**
   * Switches to pages if the stream's backlog is long: it has no backpressure, and holds up the open views.
   * @param {number} count of events
   */
  streamed(count) {
    this.#backlog = this.#client.sync.state.idle ? 0 : this.#backlog + count;
    if (this.#backlog < LIMITS.listReplay) return;
    this.#backlog = 0;
    this.#client.subscriptions.catchUp([...this.#kept.values()].map(({ subscription }) => subscription));
  }

  /**
   * Whether a list spans kept grants or shares, none of which covers it. The replica alone feeds such a list.
   * @param {Scope} scope
   */
  spans({ isList, name }) {
    if (!isList || !isUnder(this.prefixes, name)) return false;
    const { readable } = this.#client.grants;
    if (readable === undefined) return this.isWaiting;
    return !isUnder(readable, name) && (this.prefixes.includes(name) || readable.some((prefix) => prefix.startsWith(name)));
  }

  /** Call it when the grants or the leading tab have changed. */
  update() {
    const { grants, views, sync, status, signal } = this.#client;
    if (this.prefixes.length === 0 || signal.aborted) return;
    const own = this.prefixes.filter((prefix) => sync.leads || (sync.state.keep !== undefined && !isUnder(sync.state.keep, prefix)));
    const readable = this.isWaiting ? [] : (grants.readable ?? ['']);
    const both = [...own.filter((prefix) => isUnder(readable, prefix)), ...readable.filter((prefix) => isUnder(own, prefix) && !prefix.startsWith('_varve/'))];
    const error = both.includes('') ? (this.error ?? invalid('keep', "keep: 'all' needs a gateway from 0.6 on, and a user who may not read the whole log: name the prefixes")) : undefined;
    if (error && !this.error) status.notify(error);
    this.error = error;
    for (const { subscription, scope } of views.all) subscription.setPassive(this.spans(scope));
    const wanted = new Set(outermost(both.filter(Boolean).map((prefix) => new Scope(prefix, true).id)));
    for (const [id, kept] of this.#kept) {
      if (wanted.has(id)) continue;
      kept.close();
      this.#kept.delete(id);
    }
    for (const id of wanted) getOrCreate(this.#kept, id, () => new KeptPrefix(this.#client, Scope.of(id).name, sync.leads && wanted.size > MAX_PAGED_PREFIXES));
    status.changed();
  }
}

export { Keep };
