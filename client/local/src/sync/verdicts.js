// @ts-check
import { ifFull } from '../errors.js';
import { verdictSource } from '../events/intent-record.js';
import { isOwnType, NOTICE } from '../events/own-types.js';
import { Scope } from '../events/scope.js';
import { isCaughtUp } from '../replica/freshness.js';
import { Wakeup } from '../waiting.js';
/** @import { VarveError } from '../errors.js' */
/** @import { IntentChange, IntentRecord } from '../events/intent-record.js' */
/** @import { Intents } from '../intents/intents.js' */
/** @import { Outbox } from '../outbox/outbox.js' */
/** @import { OpenState } from '../replica/open-state.js' */
/** @import { Replica } from '../replica/replica.js' */
/** @import { Reporter } from '../tabs/reporter.js' */
/** @import { Connection } from './connection.js' */
/** @import { Grants } from './grants.js' */

/** What an erasure takes from an intent's record. */
const ERASED_FIELDS = Object.freeze({ body: null, key: null, details: null });

/**
 * The fields that a verdict sets in its intent's record.
 * @param {any} verdict
 * @param {string | null} log
 */
function verdictFields({ type, key, data, position }, log) {
  const fields = {
    log,
    position: data.intentPosition,
    verdictAt: position,
    doubted: null,
    problem: null,
    ...(key.startsWith('@') && ERASED_FIELDS),
  };
  if (type === 'IntentRefused')
    return { state: 'refused', reason: data.reason, details: data.details ?? null, ...fields };
  return {
    state: 'accepted',
    events: data.events,
    coveredAt: data.events === 0 ? 0 : position - 1,
    reason: null,
    details: null,
    ...fields,
  };
}

/** Learns what has become of this buffer's intents: from pushes, from the source of verdicts, and by asking where that has gaps. */
class Verdicts {
  #deps;
  #intents;
  /** @type {OpenState | null} the source of verdicts; opened with the first intent, or for grants */
  #followed = null;
  #wake = new Wakeup();
  #stop = new AbortController();
  /** @type {VarveError | undefined} */
  error;

  /**
   * @param {object} deps
   * @param {Reporter} deps.reporter
   * @param {Connection} deps.connection
   * @param {Intents} deps.intents
   * @param {Outbox} deps.outbox
   * @param {Replica} deps.replica
   * @param {Grants} deps.grants
   * @param {string} deps.clientId
   */
  constructor(deps) {
    this.#deps = deps;
    this.#intents = deps.intents;
    this.source = verdictSource(deps.clientId);
    deps.connection.onRetryReads.add(() => this.wake());
  }

  /** Intents have changed, or the network is back. */
  wake() {
    if (this.#intents.records.size > 0) this.follow();
    this.#wake.raise();
  }

  follow() {
    if (this.#followed === null && !this.#stop.signal.aborted) {
      // Only its position is stored: the verdicts go into the intents' records.
      const reducer = { reduce: () => null, initial: null, cacheAs: '_varve/position', holdsEvents: false };
      this.#followed = this.#deps.replica.openState(new Scope(this.source), reducer, () => this.#wake.raise());
      this.#askWhenInDoubt();
    }
  }

  close() {
    this.#stop.abort();
  }

  /**
   * Stores where intents have landed, before their entries leave the buffer.
   * @param {any[]} entries of a push
   * @param {[number, number][]} positions by number
   */
  async landed(entries, positions) {
    const known = new Map(positions);
    const log = this.#deps.connection.logIdentity;
    const landed = entries.filter(({ seq, intent }) => {
      const record = this.#intents.records.get(intent?.id);
      // A copy of the store may land a decided intent again. The refusal of the repetition is not its verdict.
      return (
        intent !== undefined && Number(known.get(seq)) > 0 && !(record?.log === log && record?.verdictAt !== undefined)
      );
    });
    if (landed.length === 0) return;
    this.#intents.change(
      landed.map(({ seq, intent: { id } }) => {
        const isOfOtherLog = (this.#intents.records.get(id)?.log ?? log) !== log;
        return [id, { log, position: known.get(seq), ...(isOfOtherLog && { seenAt: null }) }];
      }),
    );
    await this.#intents.saved().catch(ifFull(() => {}));
  }

  /**
   * Takes verdicts and erasures from events that this tab has pulled.
   * @param {any[]} events
   */
  pulled(events) {
    if (this.#followed === null) return;
    this.#intents.change(
      events.flatMap((event) => {
        const erased = event.type === NOTICE ? this.#erased(event) : [];
        if (event.source !== this.source) return erased;
        return isOwnType(event) ? [...erased, ...this.#doubt()] : this.#decided(event);
      }),
    );
  }

  /**
   * @param {any} verdict
   * @returns {IntentChange[]}
   */
  #decided(verdict) {
    if (verdict.type !== 'IntentAccepted' && verdict.type !== 'IntentRefused') return [];
    const log = this.#deps.connection.logIdentity;
    const { records } = this.#intents;
    const id = verdict.key.startsWith('@')
      ? [...records.values()].find((record) => record.log === log && record.position === verdict.data.intentPosition)
          ?.id
      : verdict.key;
    // The push of the erased intent may not be answered yet, so its position is not known here.
    if (id === undefined) return this.#doubt();
    const record = records.get(id);
    if (record?.log === log && record?.verdictAt === verdict.position) return [];
    const awaitsGrants =
      verdict.type === 'IntentAccepted' && record?.state === 'pending' && this.#deps.grants.isFollowed;
    // An id that this tab does not know goes to the store all the same: another tab may just have put it there.
    return [
      [
        id,
        {
          ...verdictFields(verdict, log),
          ...(awaitsGrants && { awaitsGrants }),
          ...(record !== undefined && record.log !== log && { seenAt: null }),
        },
      ],
    ];
  }

  /**
   * An intent's data goes when the intent, its verdict or one of its decided events is erased, even in part.
   * @param {any} notice
   * @returns {IntentChange[]}
   */
  #erased(notice) {
    const positions = new Set(
      notice.data.redacted?.map((/** @type {{position: number}} */ { position }) => position) ?? notice.data.positions,
    );
    /**
     * Records have no versions, but only the erasure of a whole source has `upToVersion`.
     * @type {(source: string | undefined, position: number) => boolean}
     */
    const covers = (source, position) =>
      positions.has(position) ||
      (notice.data.upToVersion > 0 && source === notice.source && position > 0 && position < notice.position);
    return [...this.#intents.records.values()].flatMap(
      ({ id, log, source, position = 0, verdictAt = 0, events = 0, body, reason }) => {
        if (log !== this.#deps.connection.logIdentity) return [];
        if (covers(this.source, verdictAt) && reason !== undefined) return [[id, { ...ERASED_FIELDS, reason: null }]];
        const isHit =
          covers(`_varve/intents/${this.#deps.clientId}`, position) ||
          covers(this.source, verdictAt) ||
          (events > 0 && covers(source, verdictAt)) ||
          [...positions].some((erased) => erased >= verdictAt - events && erased <= verdictAt);
        return isHit && body !== undefined ? [[id, ERASED_FIELDS]] : [];
      },
    );
  }

  /** @returns {IntentChange[]} */
  #doubt() {
    return [...this.#intents.records.values()]
      .filter(({ state, doubted }) => state === 'pending' && !doubted)
      .map(({ id }) => [id, { doubted: true }]);
  }

  /** The next landed intent whose verdict may have been missed, or whose log was replaced. */
  #nextInDoubt() {
    if (!this.#deps.connection.mayPull || !this.#followed || !isCaughtUp(this.#followed)) return undefined;
    return [...this.#intents.records.values()].find(({ id, state, position, doubted, log }) => {
      if (state !== 'pending' || position === undefined) return false;
      return log === this.#deps.connection.logIdentity
        ? doubted
        : !this.#deps.outbox.all.some(({ entry }) => entry.intent?.id === id && entry.state === 'pending');
    });
  }

  /** @param {VarveError | undefined} error */
  #setError(error) {
    if (error && error.code !== this.error?.code) this.#deps.reporter.notify(error);
    this.error = error;
    this.#deps.reporter.changed();
  }

  async #askWhenInDoubt() {
    const { signal } = this.#stop;
    const backoff = this.#deps.connection.backoff();
    while (!signal.aborted) {
      const record = this.#nextInDoubt();
      if (record === undefined) {
        await this.#wake.wait(signal);
        continue;
      }
      try {
        const fields = await this.#ask(record);
        // A verdict may have come through the stream meanwhile.
        if (this.#intents.records.get(record.id)?.state === 'pending') this.#intents.change([[record.id, fields]]);
        this.#setError(undefined);
        backoff.reset();
      } catch (/** @type {any} */ error) {
        if (error.code !== 'ABORTED') this.#setError(error);
        await new Wakeup().wait(signal, this.#deps.connection.delayAfter(error, backoff));
      }
    }
  }

  /**
   * The fields that the gateway's answer sets.
   * @param {IntentRecord} record
   */
  async #ask({ id, position, log: landedIn }) {
    const {
      clientId,
      connection: { logIdentity: log },
    } = this.#deps;
    const fields = { log, doubted: null, ...(landedIn !== log && { seenAt: null }) };
    const { decided, verdict, lost } = await this.#deps.connection.pull(
      `/v1/intents/${position}`,
      { id, clientId },
      this.#stop.signal,
    );
    if (lost)
      return {
        state: 'refused',
        problem: { code: 'EVENTS_LOST', detail: 'the log was restored to a time before this intent landed' },
      };
    if (!decided) return fields;
    if (verdict !== undefined) return { ...fields, ...verdictFields(verdict, log) };
    // A verdict that is gone stood before that position, and so did its events.
    return { ...fields, state: 'unknown', coveredAt: this.#followed?.position };
  }
}

export { Verdicts };
