// @ts-check
import { asVarveError, ifFull, invalid, VarveError } from '../errors.js';
import { asUnit, pushedBytes, UNCOMMITTED } from '../events/entries.js';
import { eventBody, name } from '../events/event-body.js';
import { parseEvents } from '../events/numbers.js';
import { FIRST_DRAFT_ORDER } from '../events/own-event.js';
import { intentBody } from '../intents/intent-body.js';
import { LIMITS } from '../limits.js';
import { uuid } from '../runtime.js';
/** @import { Entry, NewEntry } from '../events/entries.js' */
/** @import { Own } from '../events/own-event.js' */
/** @import { Intents } from '../intents/intents.js' */
/** @import { LOG_LIMITS } from '../limits.js' */
/** @import { Users } from '../login/users.js' */
/** @import { Places } from '../store/places.js' */
/** @import { Store } from '../store/store.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Tab } from '../tabs/tab.js' */
/** @import { Outbox } from './outbox.js' */

/**
 * @typedef {{source: string, body: string | Promise<string>, intent?: object}} Item a Blob's body has to be read first
 * @typedef {{clientSeq: number, saved: Promise<void>}} Appended
 * @typedef {{entries: Promise<NewEntry[]>, size: number, drafts: Own[], resolve: (appended: Appended[]) => void, reject: (error: unknown) => void}} QueuedUnit
 */

/** @param {NewEntry[]} entries */
function checkedUnit(entries) {
  const bytes = entries.length === 1 ? 0 : entries.reduce((sum, { body }) => sum + pushedBytes(body), 0);
  if (bytes > LIMITS.batchBytes)
    throw new VarveError('PAYLOAD_TOO_LARGE', `the unit has ${bytes} bytes of JSON; at most ${LIMITS.batchBytes}`, {
      field: 'events',
    });
  return asUnit(entries);
}

/** Shows appended events at once, as drafts, and stores them in order, several in one transaction. */
class Appends {
  #deps;
  /** @type {QueuedUnit[]} */
  #queue = [];
  #unstored = 0;
  #nextOrder = FIRST_DRAFT_ORDER;
  /** @type {Set<Own>} */
  drafts = new Set();
  /** @type {Promise<void> | undefined} until the queue is empty */
  storing;
  /** @type {VarveError | undefined} why the last ones could not be stored */
  error;

  /**
   * @param {object} deps
   * @param {Store} deps.store
   * @param {Reporter} deps.reporter
   * @param {Tab} deps.tab
   * @param {Outbox} deps.outbox
   * @param {Intents} deps.intents
   * @param {Places} deps.places
   * @param {Users | undefined} deps.users
   * @param {{isOffline: boolean}} deps.network
   * @param {typeof LOG_LIMITS} deps.limits
   * @param {string} deps.clientId
   * @param {boolean} deps.stampEvents
   * @param {() => Promise<boolean>} deps.deleteUnkept
   * @param {() => void} deps.requireWritable
   * @param {(before: Own | undefined, after: Own | undefined) => void} deps.onReplaced
   * @param {() => void} deps.onShown called inside `append`, once its drafts show
   */
  constructor(deps) {
    this.#deps = deps;
  }

  /** @type {(source: unknown, event: unknown) => Promise<Appended>} */
  async append(source, event) {
    return (await this.#enqueue([this.#item(source, event)]))[0];
  }

  /** @param {any[]} events each with its `source` */
  async appendUnit(events) {
    if (!Array.isArray(events) || events.length === 0 || events.length > LIMITS.batchEvents)
      throw invalid('events', `a unit is an array of 1 to ${LIMITS.batchEvents} events, each with its source`);
    return this.#enqueue(
      Array.from(events, (given, i) => {
        const { source, ...event } = given ?? {};
        try {
          return this.#item(source, event);
        } catch (/** @type {any} */ error) {
          throw error instanceof VarveError
            ? new VarveError(error.code, `events[${i}]: ${error.detail}`, {
                field: `events[${i}].${/** @type {any} */ (error).field}`,
              })
            : error;
        }
      }),
    );
  }

  /** @param {unknown} intent */
  async intend(intent) {
    const { clientId, limits, intents } = this.#deps;
    const source = `_varve/intents/${clientId}`;
    const { seed, body } = intentBody(source, intent, limits);
    await this.#enqueue([{ source, body, intent: seed }]);
    return intents.get(seed.id);
  }

  /** @type {(source: any, event: any) => Item} */
  #item(source, event) {
    const { limits, stampEvents } = this.#deps;
    if (stampEvents && event?.type)
      event = { ...event, id: event.id ?? uuid(), occurred: event.occurred ?? new Date().toISOString() };
    return { source, body: eventBody(name(source, 'source', limits), event, limits) };
  }

  /** @type {(items: Item[]) => Promise<Appended[]>} */
  #enqueue(items) {
    const { outbox, onShown } = this.#deps;
    this.#deps.requireWritable();
    if (outbox.counts.pending + this.#unstored + items.length > LIMITS.unsentEvents)
      throw new VarveError('BUFFER_FULL', `${LIMITS.unsentEvents} events wait to be sent already: sync first`);
    const ready = items.every(({ body }) => typeof body === 'string')
      ? checkedUnit(/** @type {NewEntry[]} */ (items))
      : undefined;
    const entries = ready
      ? Promise.resolve(ready)
      : Promise.all(items.map(async (item) => ({ ...item, body: await item.body }))).then(checkedUnit);
    return new Promise((resolve, reject) => {
      entries.catch(reject);
      this.#unstored += items.length;
      this.#queue.push({
        entries,
        size: items.length,
        drafts: ready?.filter(({ intent }) => !intent).map(({ body }) => this.#showDraft(body)) ?? [],
        resolve,
        reject,
      });
      this.storing ??= this.#storeAll();
      onShown();
    });
  }

  /** @param {string} body */
  #showDraft(body) {
    const { clientId, outbox, onReplaced } = this.#deps;
    const order = this.#nextOrder++;
    const draft = {
      id: order - FIRST_DRAFT_ORDER,
      order,
      at: UNCOMMITTED,
      event: Object.assign(parseEvents(body), { clientId, bufferId: outbox.bufferId, pending: true }),
    };
    this.drafts.add(draft);
    onReplaced(undefined, draft);
    return draft;
  }

  /** @param {QueuedUnit[]} units */
  #removeDrafts(units) {
    for (const { size, drafts } of units) {
      this.#unstored -= size;
      for (const draft of drafts) {
        this.drafts.delete(draft);
        this.#deps.onReplaced(draft, undefined);
      }
    }
  }

  /** Own work cannot be downloaded again. Offline, neither can what is kept, so only its histories go then. */
  async #makeSpace() {
    const { store, reporter, network, tab } = this.#deps;
    const { isOffline } = network;
    if (!isOffline) await store.replica.clear();
    else if (!(await store.replica.dropHistories())) return;
    reporter.reportFull(isOffline ? 'the kept history' : 'the replica');
    tab.publish({ t: 'evicted' });
  }

  async #storeAll() {
    await null; // so that the appends of one turn share a transaction
    while (this.#queue.length > 0) await this.#store(this.#queue.splice(0, LIMITS.appendTogether));
    this.storing = undefined;
    this.#deps.reporter.changed();
  }

  /** @param {QueuedUnit[]} units */
  async #store(units) {
    const { store, outbox, reporter, places, users, deleteUnkept } = this.#deps;
    const read = await Promise.all(units.map(({ entries }) => entries.catch(() => [])));
    const gateways = places.mark;
    /** @type {Entry[]} */
    let entries;
    try {
      if (users?.followsToken) await users.confirm();
      const append = () => store.append(read.flat().map((entry) => (gateways ? { ...entry, gateways } : entry)));
      const evict = () => this.#makeSpace().then(append);
      entries = await append().catch(
        ifFull(async () => ((await deleteUnkept().catch(() => false)) ? append().catch(ifFull(evict)) : evict())),
      );
    } catch (cause) {
      this.#removeDrafts(units);
      const error = (this.error = asVarveError(cause, 'STORE_FAILED', 'the event could not be stored'));
      for (const { reject } of units) reject(error);
      if (error.code !== 'OTHER_USER') reporter.notify(error);
      return;
    }
    this.error = undefined;
    const [drafts, rest] = [new Map(), [...entries]];
    units.forEach((unit, i) => {
      const stored = rest.splice(0, read[i].length);
      unit.drafts.forEach((draft, j) => drafts.set(stored[j], draft));
      unit.resolve(stored.map(({ seq }) => ({ clientSeq: seq, saved: Promise.resolve() })));
    });
    if (entries.length > 0) outbox.stored(entries, drafts);
    this.#removeDrafts(units);
  }
}

export { Appends };
