// @ts-check
import { isUnder, Scope } from '../events/scope.js';
import { KeyedSink } from './keyed-sink.js';
import { ReducerSink } from './reducer-sink.js';
import { View } from './view.js';
/** @import { Client } from '../client.js' */
/** @import { Own } from '../events/own-event.js' */
/** @import { ReducerOptions } from './reducer-sink.js' */

/** The views that are open in this tab. */
class Views {
  #client;
  /** @type {Set<View>} */
  #open = new Set();
  /** @type {Set<View>} */
  #withNewDrafts = new Set();

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    for (const type of ['reset', 'rebase']) {
      client.tab.on(type, () => this.#open.forEach((view) => {
        view.invalidate();
        if (!view.hasLogState) view.reread();
      }));
    }
    client.tab.on('stored', (change) => {
      const scope = Scope.of(change.id);
      if (change.logIdentity === client.connection.logIdentity) for (const view of this.#open) view.follow(scope, change);
    });
    client.tab.on('withdrawn', (/** @type {{scopes: string[], readable: string[]}} */ { scopes, readable }) => {
      const withdrawn = scopes.map(Scope.of);
      for (const view of this.all.filter(({ scope }) => withdrawn.some((other) => other.overlaps(scope)) && !isUnder(readable, scope.name))) {
        view.invalidate();
        view.reread();
      }
    });
  }

  get all() {
    return [...this.#open];
  }

  /** @type {(scope: Scope, reducer?: ReducerOptions) => View} */
  open(scope, reducer) {
    const client = this.#client;
    const view = new View(client, scope, (owner) => (reducer ? new ReducerSink(client, owner, reducer) : new KeyedSink(client, owner)));
    this.#open.add(view);
    return view;
  }

  /** @param {View} view */
  closed(view) {
    this.#open.delete(view);
  }

  /** @type {(before: Own | undefined, after: Own | undefined) => void} */
  replaceOwn(before, after) {
    const own = after ?? before;
    if (own === undefined) return;
    for (const view of this.#open) {
      if (!view.scope.selects(own.event)) continue;
      view.setOwn(own.id, after);
      if (after && !after.entry) this.#withNewDrafts.add(view);
    }
  }

  notifyImmediately() {
    for (const view of this.#withNewDrafts) {
      this.#withNewDrafts.delete(view);
      view.notifyImmediately();
    }
  }

  reread() {
    for (const view of this.#open) view.reread();
  }
}

export { Views };
