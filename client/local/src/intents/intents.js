// @ts-check
import { asVarveError, closedError, VarveError } from '../errors.js';
import {
  applyIntentChanges,
  decidedFor,
  intentRecord,
  isWished,
  publicIntent,
  publicState,
  wishEvent,
} from '../events/intent-record.js';
import { LIMITS } from '../limits.js';
import { coalesced, Listeners } from '../listeners.js';
import { NOT_LOADED } from '../store/coverage.js';
/** @import { Store } from '../store/store.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Tab } from '../tabs/tab.js' */

/**
 * @typedef {import('../events/intent-record.js').IntentRecord} IntentRecord
 * @typedef {import('../events/intent-record.js').IntentChange} IntentChange
 * @typedef {ReturnType<typeof publicIntent>} Intent
 */

/**
 * One tab's copy of the buffer's intents. A change shows here at once, is then stored, and then sent to the other tabs.
 * Changes only set fields, so applying one twice does no harm.
 */
class Intents {
  #deps;
  /** @type {Map<string, IntentRecord>} */
  #records = new Map();
  /** @type {IntentChange[]} */
  #unsaved = [];
  /** @type {Promise<void>} */
  #saving = Promise.resolve();
  /** @type {(() => void)[] | null} what has happened since the store was asked for all records */
  #sinceAsked = null;
  /** @type {Map<string, {of: string, intent: Intent}>} */
  #intents = new Map();
  /** @type {Map<string, any>} the same event for as long as an intent shows, so that its key does not count as changed */
  #wishes = new Map();
  /** @type {readonly Intent[]} */
  #list = Object.freeze([]);
  #isStale = false;
  #told = this.#list;
  #listeners = new Listeners();
  /** @type {Set<{id: string, resolve: (intent: Intent) => void, reject: (error: Error) => void}>} */
  #waiting = new Set();
  #closed = false;

  /**
   * @param {object} deps
   * @param {Store} deps.store
   * @param {Tab} deps.tab
   * @param {Reporter} deps.reporter
   * @param {{logIdentity: string | null}} deps.log
   * @param {string} deps.clientId
   * @param {(intent: IntentRecord) => boolean} deps.isViewed
   * @param {() => void} deps.onChange
   */
  constructor(deps) {
    this.#deps = deps;
  }

  /** @returns {ReadonlyMap<string, IntentRecord>} */
  get records() {
    return this.#records;
  }

  get awaitingGrants() {
    return this.#inOrder(({ awaitsGrants = false }) => awaitsGrants).map(({ id }) => id);
  }

  // --- for users

  list() {
    if (this.#isStale) {
      const list = this.#inOrder((record) => !record.forgotten).map((record) => this.#intent(record));
      if (list.length !== this.#list.length || list.some((intent, i) => intent !== this.#list[i]))
        this.#list = Object.freeze(list);
      this.#isStale = false;
    }
    return this.#list;
  }

  /** @param {string} id */
  get(id) {
    const record = this.#records.get(id);
    if (record === undefined || record.forgotten)
      throw new VarveError('NOT_FOUND', `this buffer has no intent with the id '${id}'`, { field: 'id' });
    return this.#intent(record);
  }

  /** @param {(intents: readonly Intent[]) => void} listener */
  listen(listener) {
    return this.#listeners.add(listener);
  }

  /** @param {string} id */
  async verdict(id) {
    const intent = this.get(id);
    if (intent.state !== 'pending') return intent;
    return new Promise((resolve, reject) => this.#waiting.add({ id, resolve, reject }));
  }

  /** @param {string} id */
  async forget(id) {
    if (this.get(id).state === 'pending') {
      throw new VarveError('INVALID_ARGUMENT', `the intent '${id}' is pending: only a decided one can be forgotten`, {
        field: 'id',
      });
    }
    // An open source shows an accepted intent until it has cached the decided events.
    const record = /** @type {IntentRecord} */ (this.#records.get(id));
    this.change([[id, this.#mayShow(record) && this.#deps.isViewed(record) ? { forgotten: true } : null]]);
    await this.saved();
  }

  async close() {
    await this.saved().catch(() => {}); // #saveSoon has reported it
    this.#closed = true;
    for (const { reject } of this.#waiting) reject(closedError());
    this.#waiting.clear();
  }

  // --- for views

  /**
   * The events that stand for intents in a view, oldest first.
   * @param {(event: {source?: string, key?: string}) => boolean} selects
   * @param {(record: IntentRecord) => number} positionOf the view's state of an intent's key
   */
  wishes(selects, positionOf) {
    return this.#inOrder(
      (record) =>
        record.source !== undefined &&
        selects(record) &&
        isWished(record, positionOf(record), this.#deps.log.logIdentity),
    ).map((record) => {
      if (!this.#wishes.has(record.id)) this.#wishes.set(record.id, wishEvent(record, this.#deps.clientId));
      return this.#wishes.get(record.id);
    });
  }

  /**
   * Notes decided events that a view has pulled, which may be before their verdict.
   * @param {any[]} events
   */
  pulled(events) {
    if (this.#records.size === 0) return;
    const log = this.#deps.log.logIdentity;
    /** @type {Map<string, Record<string, unknown>>} */
    const seen = new Map();
    for (const event of events) {
      const record = this.#records.get(decidedFor(event) ?? '');
      if (record === undefined || record.source !== event.source || seen.has(record.id)) continue;
      if (record.log !== log || !(Number(record.seenAt) <= event.position))
        seen.set(record.id, { seenAt: event.position, ...(record.log !== log && { log, position: null }) });
    }
    this.change([...seen]);
  }

  /**
   * Notes that a view has cached its state.
   * @param {(record: IntentRecord) => boolean} selects
   * @param {number} position
   */
  cached(selects, position) {
    const done = this.#inOrder(
      (record) => record.source !== undefined && record.state !== 'pending' && !record.replaced && selects(record),
    );
    this.change(
      done
        .filter((record) => !isWished(record, position, this.#deps.log.logIdentity))
        .map(({ id }) => [id, { replaced: true }]),
    );
  }

  // --- changes

  /** Call it before the store is asked for what `replace` is given. */
  reloading() {
    this.#sinceAsked = [];
  }

  /** @param {IntentRecord[]} records all that the store has */
  replace(records) {
    const since = this.#sinceAsked ?? [];
    this.#sinceAsked = null;
    if (records.length + this.#records.size === 0) return;
    this.#records = new Map(records.map((record) => [record.id, record]));
    for (const again of since) again();
    applyIntentChanges(this.#records, this.#unsaved);
    this.#changed();
  }

  /** @param {any[]} entries that were appended in this tab or another */
  appended(entries) {
    const added = entries.filter((entry) => entry.intent !== undefined).map(intentRecord);
    if (added.length === 0) return;
    this.#apply(() => {
      for (const record of added) if (!this.#records.has(record.id)) this.#records.set(record.id, record);
    });
  }

  /** @param {IntentChange[]} changes that the store has already */
  stored(changes) {
    this.#apply(() => applyIntentChanges(this.#records, changes));
  }

  /** @param {IntentChange[]} changes */
  change(changes) {
    if (changes.length === 0 || this.#closed) return;
    this.#unsaved = this.#unsaved.concat(changes);
    this.stored(changes);
    this.#saveSoon();
  }

  /** Resolves once all changes so far are stored. A view waits for it before it caches a state that rests on them. */
  saved() {
    const save = async () => {
      const changes = this.#unsaved;
      if (changes.length === 0) return;
      await this.#deps.store.changeIntents(changes);
      this.#unsaved = this.#unsaved.slice(changes.length);
      this.#sinceAsked?.push(() => applyIntentChanges(this.#records, changes));
      this.#deps.tab.post({ t: 'intents', changes });
      if (changes.some(([, fields]) => fields?.body === null)) this.#deps.store.scrubSoon();
    };
    this.#saving = this.#saving.then(save, save);
    return this.#saving;
  }

  #saveSoon() {
    this.saved().catch((error) =>
      this.#deps.reporter.notify(asVarveError(error, 'STORE_FAILED', 'a change of an intent could not be stored')),
    );
  }

  /** @param {() => void} change */
  #apply(change) {
    change();
    this.#sinceAsked?.push(change);
    this.#changed();
  }

  #changed() {
    this.#isStale = true;
    for (const made of [this.#wishes, this.#intents])
      for (const id of made.keys()) if (!this.#records.has(id)) made.delete(id);
    for (const waiter of this.#waiting) {
      const record = this.#records.get(waiter.id);
      if (record !== undefined && publicState(record) === 'pending') continue;
      this.#waiting.delete(waiter);
      if (record === undefined)
        waiter.reject(
          new VarveError('NOT_FOUND', `another tab has forgotten the intent '${waiter.id}'`, { field: 'id' }),
        );
      else waiter.resolve(this.#intent(record));
    }
    this.change(this.#consequences());
    this.#deps.onChange();
    this.#tellSoon();
  }

  /** @returns {IntentChange[]} what follows from the records as they are: dependants of a refusal, and what is kept no longer */
  #consequences() {
    /** @type {IntentChange[]} */
    const changes = [];
    const failed = new Set();
    const records = this.#inOrder();
    for (const { id, state, doomed, buildsOn } of records) {
      const follows = state === 'pending' && !doomed && failed.has(buildsOn);
      if (follows) changes.push([id, { doomed: true }]);
      if (follows || doomed || state === 'refused') failed.add(id);
    }
    const decided = records.filter((record) => record.state !== 'pending');
    for (const { id } of decided.slice(0, -LIMITS.keptIntents)) changes.push([id, null]);
    for (const record of records) if (record.forgotten && !this.#mayShow(record)) changes.push([record.id, null]);
    return changes;
  }

  /** @param {IntentRecord} record */
  #mayShow(record) {
    return record.source !== undefined && isWished(record, NOT_LOADED, this.#deps.log.logIdentity);
  }

  #tellSoon = coalesced(() => {
    const list = this.list();
    if (list !== this.#told && !this.#closed) this.#listeners.emit((this.#told = list));
  });

  /**
   * The same object for as long as nothing changes that applications see.
   * @param {IntentRecord} record
   */
  #intent(record) {
    const of = [publicState(record), record.verdictAt, record.body === undefined, record.reason === undefined].join();
    let known = this.#intents.get(record.id);
    if (known?.of !== of) this.#intents.set(record.id, (known = { of, intent: publicIntent(record) }));
    return known.intent;
  }

  /**
   * Oldest first: by number, because the clock may have been set back; by the clock across a change of buffers.
   * @param {(record: IntentRecord) => boolean} wanted
   */
  #inOrder(wanted = () => true) {
    return [...this.#records.values()]
      .filter(wanted)
      .sort((a, b) => (a.bufferId === b.bufferId ? a.seq - b.seq : a.created - b.created));
  }
}

export { Intents };
