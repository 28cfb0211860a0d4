// @ts-check
import { orderOf } from '../events/own-event.js';
/** @import { Client } from '../client.js' */
/** @import { Own } from '../events/own-event.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { KeyedFold } from './keyed-fold.js' */
/** @import { ReducerFold } from './reducer-fold.js' */

/** The own events and intents that one view shows on top of the log's, each until the view includes its copy. */
class Overlay {
  #client;
  #scope;
  #fold;
  #positionOf;
  /** @type {Map<unknown, Own>} by id */
  #own = new Map();
  /** @type {Set<Own>} */
  committed = new Set();
  /** @type {Map<unknown, Own>} by event */
  #intents = new Map();
  pending = 0;

  /**
   * @param {Client} client
   * @param {Scope} scope
   * @param {KeyedFold | ReducerFold} fold
   * @param {(event: any) => number} positionOf up to where the view is current for an event's key
   */
  constructor(client, scope, fold, positionOf) {
    this.#client = client;
    this.#scope = scope;
    this.#fold = client.options.overlay ? fold : undefined;
    this.#positionOf = positionOf;
  }

  get pendingEvents() {
    return [...this.#own.values()].filter(({ event }) => event.pending).sort((a, b) => a.order - b.order).map(({ event }) => event);
  }

  get isEmpty() {
    return this.#own.size + this.#intents.size === 0;
  }

  /** @param {Iterable<Own>} events */
  addAll(events) {
    for (const own of events) if (this.#scope.selects(own.event) && !this.#own.has(own.id)) this.set(own.id, own);
  }

  /** @type {(id: unknown, own?: Own) => void} */
  set(id, own) {
    const before = this.#own.get(id);
    const after = own && own.entry?.state !== 'void' && own.at > this.#positionOf(own.event) ? own : undefined;
    if (before === after) return;
    if (before) this.committed.delete(before);
    if (after && after.at < Infinity) this.committed.add(after);
    if (after) this.#own.set(id, after);
    else this.#own.delete(id);
    this.pending += Number(after?.event.pending ?? 0) - Number(before?.event.pending ?? 0);
    this.#fold?.replaceOwn(before, after);
  }

  /** Removes what the view now includes. */
  prune() {
    for (const own of this.committed) this.set(own.id, own);
    this.updateIntents();
  }

  clear() {
    for (const id of this.#own.keys()) this.set(id);
    for (const own of this.#intents.values()) this.#fold?.replaceOwn(own, undefined);
    this.#fold = undefined;
  }

  dropCommitted() {
    for (const { id, event } of this.committed) if (!event.pending) this.set(id);
  }

  /** Returns whether anything changed. */
  updateIntents() {
    const { intents } = this.#client;
    if (this.#intents.size + intents.records.size === 0) return false;
    const events = new Set(intents.wishes(this.#scope.selects, this.#positionOf));
    const gone = [...this.#intents.values()].filter(({ event }) => !events.delete(event));
    for (const own of gone) {
      this.#intents.delete(own.event);
      this.#fold?.replaceOwn(own, undefined);
    }
    for (const event of events) {
      const own = { id: event, event, order: orderOf(this.#client, event), at: Infinity };
      this.#intents.set(event, own);
      this.#fold?.replaceOwn(undefined, own);
    }
    return gone.length + events.size > 0;
  }
}

export { Overlay };
