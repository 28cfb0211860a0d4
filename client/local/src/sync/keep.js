// @ts-check
import { closeUnwanted, getOrCreate } from '../collections.js';
import { invalid } from '../errors.js';
import { NOTICE } from '../events/own-types.js';
import { isUnder, outermost, Scope } from '../events/scope.js';
import { LIMITS } from '../limits.js';
import { KeptScope } from './kept-scope.js';
import { RowSink } from './row-sink.js';
/** @import { VarveError } from '../errors.js' */
/** @import { Change } from '../store/stored-replica.js' */
/** @import { Chunk, LeaderState } from '../tabs/messages.js' */
/** @import { Grants } from './grants.js' */
/** @import { SinkDeps } from './subscriptions.js' */

/** More prefixes than this catch up through one stream, which is not compressed, instead of a request each. */
const MAX_PAGED_PREFIXES = 10;

/**
 * A change that leaves a gap, so that views are behind until the store has reached a position.
 * @type {(scope: Scope, to: number) => Change}
 */
const onceStored = (scope, to) => ({ scope, from: to, to, events: [], followsEvents: true });

/** The option `keep`: syncs what the user may read under its prefixes, unless the leading tab does. */
class Keep {
  #deps;
  /** @type {Map<string, KeptScope>} by their ids */
  #kept = new Map();
  /** @type {Set<number>} of their prefixes */
  #lengths = new Set();
  /** @type {Set<string> | undefined} */
  #servedByLeader;
  #progress = '';
  #backlog = 0;
  /** @type {VarveError | undefined} */
  error;

  /** @param {SinkDeps & {grants: Grants, signal: AbortSignal, prefixes: string[], histories: string[], onChange: () => void}} deps */
  constructor(deps) {
    this.#deps = deps;
    this.prefixes = deps.prefixes;
  }

  get #all() {
    return [...this.#kept.values()];
  }

  /** Whether the prefixes to sync are still unknown. */
  get isWaiting() {
    return this.prefixes.length > 0 && !this.#deps.grants.hasAnswer;
  }

  /** Whether this tab has yet to read any of the prefixes that it syncs. */
  get isBehind() {
    return this.isWaiting || this.#deps.subscriptions.behind.some(({ isKept }) => isKept);
  }

  /** The sinks that have stopped, because the store fails. */
  get stalled() {
    return this.#all.flatMap(({ sink }) => (sink?.error ? sink : []));
  }

  /** @returns {Pick<LeaderState, 'keep' | 'histories' | 'serving' | 'unstored' | 'farBehind'>} */
  get report() {
    const serving = this.isWaiting ? undefined : this.#all.flatMap((kept) => (kept.isSyncedHere ? kept.id : []));
    return {
      keep: this.prefixes,
      histories: this.#deps.histories,
      serving,
      unstored: this.#all.flatMap(({ id, sink }) => (sink?.isUnstored ? id : [])),
      farBehind: this.#all.flatMap(({ id, sink }) => (sink?.subscription.isFarBehind ? id : [])),
    };
  }

  /**
   * The kept scope that syncs a source or prefix, in this tab or the leading one.
   * @type {(name: string, needsHistory?: boolean) => KeptScope | undefined}
   */
  serving(name, needsHistory = false) {
    for (const length of this.#lengths) {
      const kept = this.#kept.get(new Scope(name.slice(0, length), true).id);
      if (kept === undefined || (needsHistory && !kept.keepsHistory)) continue;
      if (kept.sink ? kept.isSyncedHere : (this.#servedByLeader?.has(kept.id) ?? true)) return kept;
    }
    return undefined;
  }

  /** @param {KeptScope} kept */
  isFarBehind({ id, sink }) {
    return sink?.subscription.isFarBehind ?? this.#deps.tab.leader.farBehind?.includes(id);
  }

  /**
   * Whether a list spans kept grants or shares, none of which covers it.
   * @param {Scope} scope
   */
  spans({ isList, name }) {
    if (!isList || !isUnder(this.prefixes, name)) return false;
    const { readable } = this.#deps.grants;
    if (readable === undefined) return this.isWaiting;
    return (
      !isUnder(readable, name) && (this.prefixes.includes(name) || readable.some((prefix) => prefix.startsWith(name)))
    );
  }

  /** Call it when the grants or the leading tab's state have changed. */
  update() {
    const { grants, tab, reporter, subscriptions, signal, histories, onChange } = this.#deps;
    if (this.prefixes.length === 0 || signal.aborted) return;
    const readable = this.isWaiting ? [] : (grants.readable ?? ['']);
    const isWholeLog = this.prefixes.includes('') && readable.includes('');
    const error = isWholeLog
      ? (this.error ?? invalid('keep', "keep: 'all' needs a user who may not read the whole log: name the prefixes"))
      : undefined;
    if (error && !this.error) reporter.notify(error);
    this.error = error;

    /** @param {string[]} prefixes */
    const scopesOf = (prefixes) => {
      const both = [
        ...prefixes.filter((prefix) => isUnder(readable, prefix)),
        ...readable.filter((prefix) => isUnder(prefixes, prefix) && !prefix.startsWith('_varve/')),
      ];
      return outermost(both.filter(Boolean).map((prefix) => new Scope(prefix, true).id)).map(Scope.of);
    };
    const rowsOnly = scopesOf(this.prefixes).filter(({ name }) => !isUnder(histories, name));
    const wanted = [
      ...rowsOnly.map((scope) => new KeptScope(scope, false)),
      ...scopesOf(histories).map((scope) => new KeptScope(scope, true)),
    ];
    closeUnwanted(this.#kept, new Set(wanted.map(({ id }) => id)));
    this.#lengths = new Set(wanted.map(({ scope }) => scope.name.length));
    this.#servedByLeader = tab.leader.serving && new Set(tab.leader.serving);
    for (const candidate of wanted) {
      const kept = getOrCreate(this.#kept, candidate.id, () => candidate);
      const isCurrent = tab.leader.idle && (this.#servedByLeader?.has(kept.id) ?? true);
      kept.hasSynced = (kept.hasSynced || isCurrent) && !subscriptions.leftOut.has(kept.scope.id);
      if (!tab.leads && this.#isLeftToLeader(kept)) kept.close();
      else if (kept.sink === undefined) {
        kept.sink = new RowSink(this.#deps, kept.scope, kept);
        kept.sink.start(tab.leads && wanted.length > MAX_PAGED_PREFIXES);
      }
    }
    onChange();
  }

  /** @param {KeptScope} kept */
  #isLeftToLeader({ id, scope: { name }, keepsHistory }) {
    const { keep, histories = [], unstored = [] } = this.#deps.tab.leader;
    if (keep === undefined) return true;
    if (unstored.includes(id)) return false;
    return isUnder(keepsHistory ? histories : keep, name);
  }

  /** Reports what the feeds depend on and no message announces: stalled sinks. */
  checkProgress() {
    const progress = [this.isWaiting, ...this.stalled.map(({ scope }) => scope.id)].join();
    if (progress !== this.#progress) this.#deps.onChange();
    this.#progress = progress;
  }

  /** @param {Chunk} chunk that this tab's subscriptions have taken */
  streamed({ sources, from, to, events }) {
    const { tab, subscriptions, replica } = this.#deps;
    // The views of this tab need not wait until the leading one has stored the events.
    const ofLeader = sources.flatMap((id) => this.#kept.get(id) ?? []).filter(({ sink }) => !sink);
    if (ofLeader.length > 0) subscriptions.observe(events.filter(({ source }) => this.serving(source)));
    for (const kept of ofLeader) if (events.some(kept.scope.selects)) kept.streamedTo = to;
    // After a notice they must wait, because they fold the stored history again.
    const notices = events.filter(({ type }) => type === NOTICE);
    for (const { scope } of ofLeader)
      replica.apply(notices.some(scope.needs) ? onceStored(scope, to) : { scope, from, to, events });

    // A long backlog is fetched in pages: the stream has no backpressure, and holds up the open views.
    this.#backlog = tab.leader.idle ? 0 : this.#backlog + events.length;
    if (this.#backlog < LIMITS.listReplay || this.#kept.size === 0) return;
    this.#backlog = 0;
    subscriptions.catchUp(this.#all.flatMap(({ sink }) => sink?.subscription ?? []));
  }

  /** A view that has just opened starts from the store, and is behind until that has what this tab has seen. */
  opened() {
    for (const { scope, streamedTo: to } of this.#kept.values())
      if (to > 0) this.#deps.replica.apply(onceStored(scope, to));
  }

  /** The log has been replaced. */
  rebase() {
    for (const kept of this.#kept.values()) [kept.hasSynced, kept.streamedTo] = [false, 0];
  }

  /** @param {Scope[]} scopes whose data has left the store */
  restart(scopes) {
    for (const { scope, sink } of this.#kept.values()) if (scopes.some((gone) => gone.overlaps(scope))) sink?.restart();
  }

  close() {
    closeUnwanted(this.#kept, new Set());
  }
}

export { Keep };
