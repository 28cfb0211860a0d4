// @ts-check
import { copyEvent } from '../events/copies.js';
import { CUT, UNCOMMITTED } from '../events/entries.js';
import { orderOf } from '../events/own-event.js';
/** @import { Origin, Own } from '../events/own-event.js' */
/** @import { Intents } from '../intents/intents.js' */
/** @import { OpenScope } from '../replica/open-scope.js' */

/** The own events and intents that one view shows on top of the log's, each until the view includes its copy. */
class Overlay {
  #deps;
  #open;
  #fold;
  /** @type {Map<unknown, Own>} by id */
  #own = new Map();
  /** @type {Set<Own>} */
  #committed = new Set();
  /** @type {Map<unknown, Own>} by event */
  #intents = new Map();
  pending = 0;
  /** Counts the changes of `pendingEvents`. */
  revision = 0;

  /**
   * @param {{outbox: Origin, intents: Intents}} deps
   * @param {OpenScope} open
   * @param {{replaceOwn: (before: Own | undefined, after: Own | undefined) => void} | undefined} fold undefined if the events are only counted
   */
  constructor(deps, open, fold) {
    this.#deps = deps;
    this.#open = open;
    this.#fold = fold;
  }

  get pendingEvents() {
    return [...this.#own.values()]
      .filter(({ event }) => event.pending)
      .sort((a, b) => a.order - b.order)
      .map(({ event }) => copyEvent(event));
  }

  get isEmpty() {
    return this.#own.size + this.#intents.size === 0;
  }

  /** @param {Iterable<Own>} events */
  addAll(events) {
    for (const own of events) if (this.#open.scope.selects(own.event) && !this.#own.has(own.id)) this.set(own.id, own);
  }

  /** @type {(id: unknown, own?: Own) => void} */
  set(id, own) {
    const before = this.#own.get(id);
    const after = own && this.#counts(own) ? own : undefined;
    if (before === after) return;
    if (before) this.#committed.delete(before);
    if (after && after.at < UNCOMMITTED) this.#committed.add(after);
    if (after?.id !== id) this.#own.delete(id);
    if (after) this.#own.set(after.id, after);
    this.pending += Number(after?.event.pending ?? 0) - Number(before?.event.pending ?? 0);
    this.revision++;
    this.#fold?.replaceOwn(before, after);
  }

  /** @param {Own} own */
  #counts({ entry, event, at }) {
    const isHidden = entry?.state === 'void' || entry?.superseded || entry?.problem?.code === CUT;
    return !isHidden && (at === UNCOMMITTED || at > this.#open.positionAt(event));
  }

  /** Removes what the view now includes. */
  prune() {
    for (const own of this.#committed) this.set(own.id, own);
    if (this.#intents.size > 0) this.updateIntents();
  }

  clear() {
    for (const id of this.#own.keys()) this.set(id);
    for (const own of this.#intents.values()) this.#fold?.replaceOwn(own, undefined);
    this.#fold = undefined;
  }

  /** @param {(source: string) => boolean} matches */
  dropCommitted(matches) {
    for (const { id, event } of this.#committed) if (!event.pending && matches(event.source)) this.set(id);
  }

  /** Returns whether anything changed. */
  updateIntents() {
    const { intents, outbox } = this.#deps;
    if (this.#intents.size + intents.records.size === 0) return false;
    const events = new Set(intents.wishes(this.#open.scope.selects, (intent) => this.#open.positionAt(intent)));
    const gone = [...this.#intents.values()].filter(({ event }) => !events.delete(event));
    for (const own of gone) {
      this.#intents.delete(own.event);
      this.#fold?.replaceOwn(own, undefined);
    }
    for (const event of events) {
      const own = { id: event, event, order: orderOf(outbox, event), at: UNCOMMITTED };
      this.#intents.set(event, own);
      this.#fold?.replaceOwn(undefined, own);
    }
    return gone.length + events.size > 0;
  }
}

export { Overlay };
