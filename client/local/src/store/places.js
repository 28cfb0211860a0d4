import { VarveError } from '../errors.js';
import { unitsOf } from '../events/entries.js';

/**
 * The buffers of one store, each for the gateways of one log, so that nothing goes to a log that it was not written for.
 * The first is in the store itself, the others beside it; all share its key pair.
 *
 * Another list of gateways that has one in common is the same place. Where there is none in common, the log's identity
 * says whether it is: one that changes behind the same gateway is a restored log. While no gateway says it, the first
 * place is used, and what is appended there is marked with the gateways that it is for.
 */
class Places {
  #store;
  #gateways;
  #number = 0;
  #unsure = false;

  constructor(store, gateways) {
    this.#store = store;
    this.#gateways = gateways;
  }

  /** Finds the buffer for these gateways, and opens it. `askLog` resolves with their log's identity, or null. */
  async open(askLog) {
    const { logIdentity } = await this.#store.buffer();
    // What the first release stored does not say for which gateways.
    const first = { gateways: null, logIdentity };
    const known = (await this.#store.places()) ?? [first];
    const isNew = known.length === 1 && known[0].gateways === null && logIdentity === null && (await this.#store.load()).entries.every((entry) => this.isOurs(entry));
    const log = isNew || this.#find(known) >= 0 ? null : await askLog();
    await this.#store.setPlaces((places) => {
      const all = places ?? [first];
      this.#number = this.#find(all, log);
      this.#unsure = this.#number < 0 && log === null && !isNew;
      if (this.#unsure || isNew) this.#number = Math.max(this.#number, 0);
      if (this.#number < 0) this.#number = all.length;
      return this.#unsure ? all : this.#with(all, { ...(all[this.#number] ?? { logIdentity: log }), gateways: this.#gateways });
    });
    return this.#opened(this.#number);
  }

  /** What tabs that use the same buffer have in common. */
  get suffix() {
    return suffixOf(this.#number);
  }

  /** What marks the events that are appended now: the gateways that they are for, if the buffer may be another log's. */
  get mark() {
    return this.#unsure ? this.#gateways : undefined;
  }

  isOurs({ gateways }) {
    return gateways === undefined || gateways.some((gateway) => this.#gateways.includes(gateway));
  }

  #find(places, log = null) {
    const ours = places.findIndex(({ gateways }) => gateways !== null && this.isOurs({ gateways }));
    return ours >= 0 || log === null ? ours : places.findIndex(({ logIdentity }) => logIdentity === log);
  }

  #with(places, place) {
    return Object.assign([...places], { [this.#number]: place });
  }

  async #opened(number) {
    if (number === 0) return this.#store;
    const other = this.#store.other(number);
    await other.open();
    return other;
  }

  /**
   * The gateways have that log. Resolves with the numbers of other places that are of the same log; fails if the buffer
   * in use turns out to be another log's.
   */
  async confirm(store, known, logIdentity) {
    if (this.#unsure && known !== logIdentity) {
      const { entries } = await store.load();
      await this.leave(store, entries.filter((entry) => entry.gateways !== undefined && entry.state === 'pending' && this.isOurs(entry)));
      throw new VarveError(
        'OTHER_LOG',
        `the buffer was written for ${known === null ? 'other gateways' : `the log ${known}`}, and this gateway has the log ${logIdentity}: nothing of it is sent there. Open it anew (reload the page) to go on with a buffer for this log`,
      );
    }
    this.#unsure = false;
    const places = await this.#store.setPlaces((all) => this.#with(all, { gateways: this.#gateways, logIdentity }));
    return places.flatMap((place, number) => (number !== this.#number && place.logIdentity === logIdentity ? [number] : []));
  }

  /** Moves events that are not for this buffer's log to the place of the gateways that they are for. */
  async leave(store, entries) {
    for (const members of unitsOf(entries)) {
      const [{ bufferId, gateways, intent }] = members;
      const seqs = members.map(({ seq }) => seq);
      const isTheirs = (place) => place.gateways?.some((gateway) => gateways.includes(gateway));
      const places = await this.#store.setPlaces((all) => (all.some(isTheirs) ? all : [...all, { gateways, logIdentity: null }]));
      const other = await this.#opened(places.findIndex(isTheirs));
      await other.append(members.map(({ source, body, unit }) => ({ source, body, ...(unit && { unit }), ...(intent && { intent }) })));
      if (other !== this.#store) await other.close();
      await store.reject(bufferId, seqs, { code: 'OTHER_LOG', detail: 'it went to the buffer of its own log' });
      await store.discard(seqs);
      if (intent !== undefined) await store.changeIntents([[intent.id, null]]);
    }
  }

  /** Another place's buffer, opened, and what its tabs have in common. */
  async other(number) {
    return { store: await this.#opened(number), suffix: suffixOf(number) };
  }

  /** Closes the store, once the place in use is closed. */
  async close() {
    if (this.#number > 0) await this.#store.close();
  }

  /** Deletes all places and their key pair, once they are closed; not if events in them have not landed, unless told to. */
  async erase(discardUnsent) {
    const store = this.#store.anew();
    await store.open();
    const places = (await store.places()) ?? [null];
    const stores = [store, ...places.slice(1).map((_, i) => store.other(i + 1))];
    let unsent = 0;
    for (const each of stores) {
      if (each !== store) await each.open();
      unsent += (await each.load()).entries.filter(({ state }) => state === 'pending' || state === 'rejected').length;
    }
    // The first one is above the others, in a directory too.
    for (const each of stores.reverse()) await each.close();
    if (unsent > 0 && !discardUnsent) throw unsentError(unsent);
    for (const each of stores) await each.erase();
  }
}

const unsentError = (count) =>
  new VarveError('UNSENT', `${count} events have not landed in the log: wait for drained(), or give them up with signOut({ discardUnsent: true })`);

const suffixOf = (number) => (number === 0 ? '' : `~${number}`);

export { Places, unsentError };
