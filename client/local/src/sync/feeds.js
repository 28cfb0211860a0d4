// @ts-check
import { closeUnwanted, getOrCreate, groupBy } from '../collections.js';
import { refusesSource } from '../errors.js';
import { isUnder, Scope } from '../events/scope.js';
import { coalesced } from '../listeners.js';
import { syncedTo } from '../replica/freshness.js';
import { HistorySink } from './history-sink.js';
import { RowSink } from './row-sink.js';
/** @import { Feed, OpenScope } from '../replica/open-scope.js' */
/** @import { Grants } from './grants.js' */
/** @import { Keep } from './keep.js' */
/** @import { Subscription } from './subscription.js' */
/** @import { SinkDeps } from './subscriptions.js' */

/** With more open scopes than this, a kept prefix is the cheaper way to sync them, however far behind it is. */
const MAX_OVERTAKING = 32;

/** @type {Feed} */
const NO_FEED_YET = { caughtUp: false, loaded: 0 };

/** @type {Feed} */
const LEFT_OUT = {
  ...NO_FEED_YET,
  error: {
    code: 'TOO_MANY_SOURCES',
    detail: 'the stream has no capacity for all of this view: close other views, or keep fewer prefixes',
  },
};

/** Decides what syncs each open scope: a kept prefix, the subscription of an open list, or one of its own. */
class Feeds {
  #deps;
  /** @type {Map<string, RowSink>} by the ids of their scopes */
  #rowSinks = new Map();
  /** @type {Map<string, HistorySink>} */
  #historySinks = new Map();
  /** @type {Map<OpenScope, string>} the progress that each has last been told of */
  #progress = new Map();
  isUpdating = false;

  /** @param {SinkDeps & {keep: Keep, grants: Grants, signal: AbortSignal}} deps */
  constructor(deps) {
    this.#deps = deps;
  }

  update() {
    this.isUpdating = true;
    this.#update();
  }

  /**
   * Updates only if the read can change a decision, because thousands of sources may open together.
   * @param {OpenScope} open
   */
  hasRead({ scope, feed, position, isStale }) {
    const isMissing = feed?.caughtUp && (position < 0 || isStale);
    if (scope.isList || isMissing) return this.update();
    this.#historySinks.get(scope.id)?.feed();
    this.#deps.reporter.changed();
  }

  /** @param {Scope} scope whose subscription has loaded, failed or recovered */
  progressed(scope) {
    if (scope.isList) this.update();
    else this.#historySinks.get(scope.id)?.feed();
  }

  #update = coalesced(() => {
    const { replica, subscriptions, reporter, tab, signal } = this.#deps;
    this.isUpdating = false;
    reporter.changed();
    if (signal.aborted) return;
    replica.sweep();
    const [before, viewed] = [this.#progress, new Set()];
    this.#progress = new Map();
    let hasOpened = false;
    for (const [open, feed] of [...this.#feedRows(), ...this.#feedStates()]) {
      if (feed.scope) viewed.add(feed.scope.id);
      open.feed = feed.scope && subscriptions.leftOut.has(feed.scope.id) ? LEFT_OUT : feed;
      hasOpened ||= !before.has(open);
      this.#progress.set(open, `${open.feed.caughtUp} ${open.feed.error?.code} ${syncedTo(open) >= 0}`);
      if (this.#progress.get(open) !== before.get(open)) open.notify();
    }
    if (hasOpened && !tab.leads) this.#deps.keep.opened();
    // The announcement also makes the leading tab store what a new view needs.
    if ((hasOpened && !tab.leads) || [...viewed].join() !== [...subscriptions.viewed].join()) subscriptions.announce();
    subscriptions.viewed = viewed;
  });

  /** @returns {[OpenScope, Feed & {scope?: Scope}][]} */
  #feedRows() {
    /** @param {OpenScope} open */
    const width = ({ scope }) => scope.name.length + scope.keyPrefix.length + Number(!scope.isList);
    const widestFirst = [...this.#deps.replica.rows.values()].sort((a, b) => width(a) - width(b));
    const wanted = new Set();
    /** @type {Subscription[]} */
    const lists = [];
    /** @param {Pick<OpenScope, 'scope' | 'position'>} open */
    const subscribe = ({ scope, position }) => {
      wanted.add(scope.id);
      const { subscription } = getOrCreate(this.#rowSinks, scope.id, () => {
        const sink = new RowSink(this.#deps, scope);
        sink.start();
        return sink;
      });
      // A source does not wait for the first load of a list, and may be readable although the list is not.
      if (scope.isList && position >= 0 && !refusesSource(subscription.error)) lists.push(subscription);
      return subscription;
    };
    /** @param {OpenScope} open */
    const feedOf = (open) =>
      this.#spanning(open, subscribe) ??
      this.#kept(open) ??
      lists.find(({ scope }) => scope.contains(open.scope)) ??
      subscribe(open);
    const feeds = widestFirst.map((open) => /** @type {[OpenScope, Feed]} */ ([open, feedOf(open)]));
    closeUnwanted(this.#rowSinks, wanted);
    return feeds;
  }

  /** @returns {Map<OpenScope, Feed & {scope?: Scope}>} */
  #feedStates() {
    const { states } = this.#deps.replica;
    const feeds = new Map();
    for (const open of states)
      feeds.set(open, open.isKept && (this.#spanning(open, () => {}) ?? this.#kept(open, true)));
    const byScope = groupBy(
      [...states].filter((open) => !feeds.get(open)),
      ({ scope }) => scope.id,
    );
    closeUnwanted(this.#historySinks, byScope);
    for (const [id, ofScope] of byScope) {
      const sink = getOrCreate(this.#historySinks, id, () => new HistorySink(this.#deps, Scope.of(id)));
      sink.feed(ofScope);
      for (const open of ofScope) feeds.set(open, sink.subscription);
    }
    return feeds;
  }

  /** @type {(open: OpenScope, subscribe: (part: Pick<OpenScope, 'scope' | 'position'>) => unknown) => Feed | undefined} */
  #spanning({ scope, position }, subscribe) {
    const { keep, tab, subscriptions, grants } = this.#deps;
    if (!keep.spans(scope)) return undefined;
    if ([...subscriptions.leftOut].some((id) => Scope.of(id).overlaps(scope))) return LEFT_OUT;
    const stalled = keep.stalled.filter((sink) => sink.scope.overlaps(scope));
    for (const sink of stalled) subscribe({ scope: scope.intersect(sink.scope) ?? scope, position });
    return {
      error: stalled[0]?.error,
      caughtUp: tab.leader.idle && !keep.isBehind,
      loaded: 0,
      parts: grants.partsOf(scope),
    };
  }

  /** @type {(open: OpenScope, needsHistory?: boolean) => Feed | undefined} */
  #kept({ scope, position, reading, isStale }, needsHistory) {
    const { keep, grants, replica } = this.#deps;
    if (!isUnder(keep.prefixes, scope.name)) return undefined;
    // A gateway that fails to list the grants may still answer reads.
    if (keep.isWaiting) return grants.error?.status ? undefined : NO_FEED_YET;
    const kept = keep.serving(scope.name, needsHistory);
    // A source does not wait for the rest of its prefix.
    if (kept && !scope.isList && keep.isFarBehind(kept) && replica.size <= MAX_OVERTAKING) return undefined;
    // The store may have failed, or dropped the replica to make space.
    return kept?.caughtUp && !reading && (position < 0 || isStale) ? undefined : kept;
  }

  /** @type {(scopes: Scope[], readable: string[]) => void} */
  withdraw(scopes, readable) {
    for (const { scope, subscription } of [...this.#rowSinks.values(), ...this.#historySinks.values()]) {
      if (scopes.some((withdrawn) => withdrawn.overlaps(scope)) && !isUnder(readable, scope.name))
        subscription.rebase();
    }
    this.update();
  }

  close() {
    for (const sinks of [this.#rowSinks, this.#historySinks]) closeUnwanted(sinks, new Set());
  }
}

export { Feeds };
