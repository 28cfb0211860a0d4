import { isCovered } from './buffer-model.js';
import { asVarveError, invalid, plainError, VarveError } from './errors.js';
import { ExpiryChecks } from './expiry-checks.js';
import { LatestFold, ReduceFold } from './folds.js';
import { decidedFor } from './intent-record.js';
import { LIMITS } from './limits.js';
import { ListFold } from './list-fold.js';
import { seenEvent } from './numbers.js';
import { isOwnType, NOTICE } from './own-types.js';
import { mayBeTooLarge } from './pace.js';
import { inOwnTask, Wakeup } from './waiting.js';

/**
 * One opened source, or list of sources, in one tab: its cached state at once, then what the log has by pages, then
 * what the stream brings. Own entries lie on top until the view is past their positions.
 */
class SourceView {
  #host;
  #fold;
  #cacheAs;
  #isDefault;
  #position = null; // null: nothing of the log is in the base yet
  #logIdentity = null; // of the log that the base is of
  #persisted = null; // the position that the cache has as far as we know
  #persistedAt = 0;
  #owes = false; // landed entries of this source are in the store, which the base has
  #owed = new Set(); // the sources of those, for a view of something else than one whole source
  #scrubs = false; // the cached state may have what is gone, until it is replaced
  #seenTo = 0; // pulled by the stream, at least so far
  #epoch = 0;
  #catching = null;
  #wake = new Wakeup();
  #closing = new AbortController();
  #own = new Map(); // number → own event on top, in order
  #pending = 0; // of them
  #wishes = []; // events that stand for intents
  #baseAt = null; // the position of the base that is shown, also while another is loaded
  #listeners = new Set();
  #notifying = false;
  #persisting = null;
  #persistDue = 0; // when that is
  #resolveReady;
  #starting;
  #started = false; // the cached state was looked for
  #replacing = false; // the state is between two slices: nobody is told of it
  #begun = null; // what has come of the whole state, kept if a page fails
  #pageEvents = LIMITS.pageEvents;
  #takesMissing = false; // a pull from the start passes over what has expired
  #firstVersion = null; // of the first event that the application's function has folded
  #expiry;

  constructor(host, scope, { reduce, initial, cacheAs, holdsEvents = true }) {
    this.#host = host;
    this.scope = scope;
    this[scope.isList ? 'prefix' : 'source'] = scope.name;
    this.#isDefault = reduce === undefined;
    this.#cacheAs = cacheAs;
    if (scope.isList) this.#fold = new ListFold();
    else this.#fold = this.#isDefault ? new LatestFold() : new ReduceFold(reduce, initial, (error) => host.tell(error));
    this.caughtUp = false;
    this.error = undefined;
    this.ready = new Promise((resolve) => (this.#resolveReady = resolve));
    this.#expiry = new ExpiryChecks(host, this);
    if (holdsEvents) this.#expiry.run(this.#closing.signal);
    this.#starting = this.#start();
  }

  get state() {
    return this.#fold.state;
  }

  get position() {
    return this.#position ?? 0;
  }

  /** The position from which the stream has to go on; null while there is none. */
  get follows() {
    return this.#catching === null && this.#logIdentity === this.#host.logIdentity ? this.#position : null;
  }

  get loaded() {
    return this.#begun?.count ?? 0;
  }

  get pendingEvents() {
    return [...this.#own.values()].filter(this.#isPending);
  }

  get pending() {
    return this.#pending;
  }

  #isPending = (event) => event?.pending === true && this.scope.selects(event);

  onChange(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** A list's takes the source first. */
  async append(...what) {
    const [source, event] = this.scope.isList ? what : [this.source, ...what];
    if (this.#closing.signal.aborted) throw new VarveError('CLOSED', `the ${this.scope.isList ? 'list' : 'source'} ${this.scope.name} was closed`);
    if (typeof source !== 'string' || !this.scope.covers(source)) throw invalid('source', `source must be a name that begins with '${this.prefix}'`);
    return this.#host.append(source, event);
  }

  close() {
    if (this.#closing.signal.aborted) return;
    this.#closing.abort();
    this.#resolveReady();
    this.persist().catch(() => {});
    this.#listeners.clear();
    this.#host.viewClosed(this);
  }

  async #start() {
    try {
      const { latest, entries } = await this.#host.store.loadSource(this.scope.id, (source) => this.scope.covers(source));
      if (this.#closing.signal.aborted) return;
      this.#host.adopt(entries);
      for (const { source } of entries) this.#owed.add(source);
      const listed = this.#isDefault && !this.scope.isList ? await this.#newerFromList(latest) : null;
      const cached = this.#isDefault ? (listed ?? latest) : this.#cacheAs && (await this.#host.store.loadFold(this.scope.id, this.#cacheAs));
      if (cached && cached.logIdentity === this.#host.logIdentity) {
        const epoch = this.#epoch;
        if (this.#isDefault) await this.#replace(this.scope.isList ? cached.events.map(({ event }) => event) : cached.events);
        else this.#fold.setBase(cached.state);
        // An earlier release has not cached it.
        this.#firstVersion = cached.firstVersion === undefined ? 1 : cached.firstVersion;
        this.#replacing = false;
        this.#baseAt = cached.position;
        if (epoch === this.#epoch) {
          this.#position = cached.position;
          this.#persisted = listed ? null : cached.position;
          this.#logIdentity = cached.logIdentity;
          // The list may be past erasure notices that this view will never pull.
          if (listed && latest) this.#scrubAfter(this.persist());
        }
      }
      this.refreshOwn();
    } catch (error) {
      this.#host.tell(asVarveError(error, 'STORE_FAILED', 'a cached state could not be read'));
    }
    this.#started = true;
    this.refreshWishes();
    if (this.#position !== null) this.#shown();
    this.catchUp();
  }

  /** A list's cached state of this source, if it is newer than the view's own cache and differs from it; otherwise null. */
  async #newerFromList(latest) {
    const listed = await this.#host.listedState(this.scope);
    if (listed === undefined || listed.position <= (latest?.position ?? 0)) return null;
    const known = new Set(latest?.events.map(({ position }) => position));
    return listed.events.length === known.size && listed.events.every(({ position }) => known.has(position)) ? null : listed;
  }

  /** Makes these events the state. In slices, between which the page runs. The caller ends `#replacing`. */
  async #replace(events) {
    let steps = 0;
    const isDue = () => ++steps % LIMITS.keysAtOnce === 0;
    const pause = () => new Promise(inOwnTask);
    this.#replacing = true;
    for (const event of events) {
      seenEvent(event);
      if (isDue()) await pause();
    }
    for (const keys = this.#fold.replace(events); !keys.next().done; ) if (isDue()) await pause();
  }

  #shown() {
    if (this.#replacing || !this.#started) return;
    this.#resolveReady();
    this.#notify();
  }

  /** Something may have been missed: asks the log. */
  renew() {
    this.caughtUp = false;
    this.#notify();
    this.catchUp();
  }

  /** Nothing can be pulled at the moment: what there is has to do. */
  offline() {
    this.#shown();
  }

  wake() {
    this.#wake.raise();
  }

  /** The log is another one: everything is read again. What was shown stays until then. */
  rebase() {
    this.#epoch++;
    this.#begun = null;
    this.#position = null;
    this.#persisted = null;
    this.#seenTo = 0;
    this.caughtUp = false;
    this.#notify();
    this.wake();
    this.catchUp();
  }

  /** Something in the state is gone from the log: drops the cached one, and pulls the source from its start. */
  #loadAgain() {
    // Any expiry in the log brings a list here, so it keeps its cache for a start without a network.
    if (this.scope.isList) this.#scrubs = true;
    else this.#scrubAfter(this.#host.store.forgetSource(this.scope.id));
    this.#epoch++;
    this.#begun = null;
    this.#position = null;
    this.#persisted = null;
    this.caughtUp = false;
    this.catchUp();
  }

  #scrubAfter(dropped) {
    dropped.then(() => this.#host.store.scrub?.()).catch((error) => this.#host.tell(asVarveError(error, 'STORE_FAILED', 'a cached state could not be dropped')));
  }

  // --- expiry

  /** No event in the base is older than this position; Infinity if it has none. */
  get oldestPosition() {
    if (this.#position === null) return Infinity;
    if (this.#isDefault) return this.#fold.oldestPosition;
    return this.#firstVersion === null ? Infinity : 1;
  }

  checkExpiry() {
    this.#expiry.checkNow();
  }

  /** Drops the events of these sources up to their `expiredUpToVersion`. */
  dropExpired(logIdentity, sources) {
    if (this.#closing.signal.aborted || this.#position === null || logIdentity !== this.#logIdentity) return;
    const expired = sources.filter(({ expiredUpToVersion }) => expiredUpToVersion > 0);
    if (!this.#isDefault) {
      if (expired.some(({ expiredUpToVersion }) => expiredUpToVersion >= (this.#firstVersion ?? Infinity))) this.#loadAgain();
      return;
    }
    const dropped = expired.map(({ source, expiredUpToVersion }) => this.#fold.erase({ upToVersion: expiredUpToVersion }, source));
    if (!dropped.includes(true)) return;
    // Expiry does not move the position, and at the same position the store accepts only a whole state.
    this.#persisted = null;
    this.#scrubAfter(this.persist());
    this.#notify();
  }

  // --- own entries

  addOwn(event) {
    this.#own.set(event.clientSeq, event);
    if (this.#isPending(event)) this.#pending++;
    if (this.#host.overlay && this.scope.selects(event)) this.#fold.addOwn(event);
    this.#notify();
  }

  /** What an own event says of itself has changed; null: it is not shown on top any more. */
  changeOwn(clientSeq, event) {
    const before = this.#own.get(clientSeq);
    if (before === undefined) return;
    if (event === null) this.#own.delete(clientSeq);
    else this.#own.set(clientSeq, event);
    this.#pending += Number(this.#isPending(event)) - Number(this.#isPending(before));
    if (this.#host.overlay && this.scope.selects(before)) this.#fold.changeOwn(before, event);
    this.#notify();
  }

  /** Takes away the own events that the base has. Only those at the beginning can be: the log has them in order. */
  dropCovered() {
    const position = this.#logIdentity === this.#host.logIdentity ? this.position : 0;
    for (const clientSeq of this.#own.keys()) {
      const entry = this.#host.entries.entry(clientSeq);
      if (entry === undefined || isCovered(entry, position)) {
        this.changeOwn(clientSeq, null);
        this.#owes = true;
        if (entry !== undefined) this.#host.entries.release(entry);
      } else if (entry.state === 'pending') break;
    }
  }

  /** Shows the entries that the host has for this source, except those that the base has. */
  refreshOwn() {
    const own = this.#host.entries.ownEvents(this.scope, this.#logIdentity === this.#host.logIdentity ? this.position : 0);
    if (own.length === 0 && this.#own.size === 0) return;
    if (own.length < this.#own.size) this.#owes = true;
    this.#own = new Map(own.map((event) => [event.clientSeq, event]));
    this.#pending = own.filter(this.#isPending).length;
    this.#showOnTop();
  }

  /** Shows the intents whose decided events the base does not have. */
  refreshWishes() {
    if (!this.#started || this.#wishes.length + this.#host.wished.records.size === 0) return;
    const wishes = this.#host.wished.wishes(this.scope.selects, this.#baseAt);
    if (wishes.length === this.#wishes.length && wishes.every((wish, i) => wish === this.#wishes[i])) return;
    this.#wishes = wishes;
    this.#showOnTop();
  }

  #showOnTop() {
    const number = (event) => (event.bufferId === this.#host.bufferId ? event.clientSeq : 0);
    this.#fold.setOwn(this.#host.overlay ? [...this.#wishes, ...this.#own.values()].filter(this.scope.selects).sort((a, b) => number(a) - number(b)) : []);
    this.#notify();
  }

  #tellIntents(events) {
    this.#host.wished.pulled(events);
    this.#host.verdicts.pulled(events);
  }

  /** Entries of this source have landed: the store may drop those that the base has. */
  owes(source) {
    this.#owed.add(source);
    this.#owes = true;
    this.#persistSoon();
  }

  // --- pulling

  /** What the stream brought for all its sources from `from` to `to`. */
  pulled({ logIdentity, sources, from, to, events, caughtUp }) {
    if (this.#closing.signal.aborted || logIdentity !== this.#host.logIdentity || !sources.includes(this.scope.id)) return;
    if (this.#position === null || this.#logIdentity !== logIdentity || from > this.#position) {
      this.#seenTo = Math.max(this.#seenTo, to);
      this.caughtUp = false;
      this.catchUp();
      return;
    }
    this.#take(events.filter(this.scope.needs), to);
    if (caughtUp && this.#catching === null) this.caughtUp = true;
    this.#notify();
  }

  #take(events, to) {
    this.#tellIntents(events.filter((event) => event.position > this.#position));
    for (const event of events) {
      if (event.position <= this.#position) continue;
      if (event.type === NOTICE && !this.#isDefault) {
        // What the application's function has made of an event cannot be taken out again.
        this.#seenTo = Math.max(this.#seenTo, to);
        return this.#loadAgain();
      }
      if (event.type === NOTICE) this.#fold.erase(event.data, event.source);
      else if (!isOwnType(event)) {
        this.#fold.apply(seenEvent(event));
        this.#firstVersion ??= event.version;
      }
      this.#host.entries.echo(event);
      this.#position = event.position;
    }
    if (to > this.#position) this.#position = to;
    this.#baseAt = this.#position;
    this.dropCovered();
    this.refreshWishes();
    if (events.some((event) => event.type === NOTICE)) this.#scrubAfter(this.persist());
    else this.#persistSoon();
  }

  catchUp() {
    this.#catching ??= this.#catchUp().finally(() => {
      this.#catching = null;
      if (!this.#closing.signal.aborted) this.#host.viewsChanged();
    });
  }

  async #catchUp() {
    const { signal } = this.#closing;
    const backoff = this.#host.backoff();
    await this.#starting;
    while (!signal.aborted) {
      if (!this.#host.mayPull) {
        if (this.#host.isOffline) this.offline();
        await this.#wake.wait(signal);
        continue;
      }
      const epoch = this.#epoch;
      try {
        if (this.#position === null) await this.#pullAll(epoch);
        else await this.#pullPages(epoch);
        if (epoch !== this.#epoch) continue;
        this.error = undefined;
        this.#host.pullFailed(this, null);
        this.#shown();
        if (this.#position >= this.#seenTo) {
          this.caughtUp = true;
          this.#notify();
          return;
        }
      } catch (error) {
        if (signal.aborted) return;
        if (epoch !== this.#epoch || error.code === 'ABORTED') continue;
        if (error.code === 'EVENTS_MISSING') {
          this.#loadAgain();
          // Only now: a gateway that has not spoken of missing events may not know the parameter.
          this.#takesMissing = true;
          continue;
        }
        if (mayBeTooLarge(error)) this.#pageEvents = Math.ceil(this.#pageEvents / 2);
        else this.#begun = null;
        this.error = plainError(error);
        this.#host.pullFailed(this, error);
        this.offline();
        await this.#wake.wait(signal, this.#host.delayAfter(error, backoff));
      }
    }
  }

  /** The whole state, from nothing. */
  async #pullAll(epoch) {
    const logIdentity = this.#host.logIdentity;
    if (this.#begun?.logIdentity !== logIdentity) {
      // Own events are told only when the state that has them is shown.
      this.#begun = { logIdentity, count: 0, own: [], state: this.#isDefault ? [] : this.#fold.initial, more: true };
    }
    const begun = this.#begun;
    while (begun.more) {
      const page = this.#isDefault
        ? await this.#pull('/v1/latest', { ...this.scope.latest, asOf: begun.position, afterSource: begun.lastSource, afterKey: begun.lastKey })
        : await this.#pullEvents({ after: begun.position ?? 0, missing: this.#takesMissing || undefined });
      if (epoch !== this.#epoch) return;
      this.#tellIntents(page.events);
      // An earlier page may have had what was erased since.
      begun.head ??= page.head;
      if (page.events.some((event) => event.type === NOTICE && event.position > begun.head)) return this.#loadAgain();
      // Folded aside, and shown when it is whole.
      // A later page may be newer than the snapshot. What it has of an own intent comes again, and replaces the intent then.
      const isEarly = (event) => event.position > page.asOf && this.#host.wished.records.has(decidedFor(event));
      if (this.#isDefault) begun.state.push(...page.events.filter((event) => !isEarly(event)));
      else begun.state = this.#fold.fold(begun.state, page.events.filter((event) => !isOwnType(event)).map(seenEvent));
      begun.firstVersion ??= page.events.find((event) => !isOwnType(event))?.version;
      begun.own.push(...page.events.filter((event) => event.clientId === this.#host.clientId));
      Object.assign(begun, { position: page.asOf ?? page.next, lastSource: page.lastSource, lastKey: page.lastKey, more: page.more, count: begun.count + page.events.length });
      if (page.more) this.#notify();
    }
    const { position, own } = begun;
    if (this.#isDefault) await this.#replace(begun.state);
    else this.#fold.setBase(begun.state);
    this.#firstVersion = begun.firstVersion ?? null;
    this.#replacing = false;
    this.#baseAt = position;
    this.refreshWishes();
    if (epoch !== this.#epoch) return;
    this.#begun = null;
    this.#position = position;
    this.#logIdentity = logIdentity;
    this.#persisted = null;
    for (const event of own) this.#host.entries.echo(event);
    this.refreshOwn();
    if (this.#scrubs) this.#scrubAfter(this.persist());
    else this.#persistSoon();
    this.#scrubs = false;
  }

  async #pullPages(epoch) {
    for (let more = true, replayed = 0; more; ) {
      if (this.scope.isList && replayed >= LIMITS.listReplay) return this.#loadAgain();
      const page = await this.#pullEvents({ after: this.#position });
      if (epoch !== this.#epoch) return;
      this.#take(page.events, page.next);
      if (epoch !== this.#epoch) return;
      this.#notify();
      more = page.more;
      replayed += page.events.length;
    }
    this.checkExpiry();
  }

  async #pullEvents(parameters) {
    const { keyPrefix, events, needs } = this.scope;
    const page = await this.#host.gateway.preferring(keyPrefix === '' ? {} : { keyPrefix }, (optional) => this.#pull('/v1/events', { ...events, ...parameters, ...optional }));
    return { ...page, events: page.events.filter(needs) };
  }

  async #pull(path, parameters) {
    const page = await this.#host.pull(path, { ...parameters, limit: this.#pageEvents, ...this.#fresh() }, this.#closing.signal);
    this.#pageEvents = Math.min(LIMITS.pageEvents, Math.ceil(this.#pageEvents * 1.25));
    return page;
  }

  /** Any node may answer that is as far as we know the log to be. */
  #fresh() {
    const atLeast = Math.max(this.#seenTo, this.#position ?? 0);
    return { consistency: 'local', atLeast: atLeast > 0 ? atLeast : undefined };
  }

  // --- caching

  #persistSoon() {
    if (this.#closing.signal.aborted) return;
    const quiet = !this.#fold.dirty && !this.#owes;
    const wait = Math.max(LIMITS.persistMs, quiet ? this.#persistedAt + 30_000 - Date.now() : 0);
    const due = Date.now() + wait;
    if (this.#persisting !== null && this.#persistDue <= due) return;
    clearTimeout(this.#persisting);
    this.#persistDue = due;
    this.#persisting = setTimeout(() => this.flush(), wait);
    this.#persisting.unref?.();
  }

  /** Runs a scheduled write of the cache now. Reports a failure instead of rejecting. */
  async flush() {
    if (this.#persisting !== null) await this.persist().catch((error) => this.#host.tell(asVarveError(error, 'STORE_FAILED', 'a state could not be cached')));
  }

  /** Caches the merged state. */
  async persist() {
    clearTimeout(this.#persisting);
    this.#persisting = null;
    // A cached state must not be ahead of what the store knows of the intents.
    while (this.#host.wished.isUnsaved) await this.#host.wished.saved();
    if (this.#position === null || this.#logIdentity !== this.#host.logIdentity) return;
    this.#persistedAt = Date.now();
    const [logIdentity, to, epoch] = [this.#logIdentity, this.#position, this.#epoch];
    const { store } = this.#host;
    const own = this.#host.entries.seen(this.scope, to);
    const owed = [...this.#owed];
    if (!this.#isDefault) {
      if (this.#cacheAs !== undefined && this.#persisted !== to) {
        await store.saveFold(this.scope.id, this.#cacheAs, { logIdentity, position: to, state: this.#fold.base, firstVersion: this.#firstVersion, own });
        this.#fold.dirty = false;
      }
      await store.dropLanded(this.source, to);
    } else {
      for (let full = this.#persisted === null; ; full = true) {
        const changes = this.#fold.takeDirty(full);
        let fit;
        try {
          fit = await store.saveLatest(this.scope.id, { logIdentity, from: this.#persisted ?? 0, to, full, own, ...changes });
        } catch (error) {
          this.#fold.giveBack(changes);
          throw error;
        }
        if (epoch !== this.#epoch) return;
        if (fit === 'skip' && logIdentity === this.#host.logIdentity) {
          // As new a state is cached already, maybe since before these had landed.
          await store.dropLanded(this.scope.id, to);
        }
        if (fit !== 'stale') break;
        if (full) return;
      }
    }
    if (epoch !== this.#epoch) return;
    if (!this.scope.isWholeSource) await this.#dropLanded(owed, to);
    if (epoch !== this.#epoch) return;
    this.#persisted = to;
    this.#owes = false;
    this.#host.wished.cached(this.scope.selects, to);
  }

  /** The store drops landed entries by itself only with the state of their whole source. */
  async #dropLanded(sources, position) {
    const onTop = new Set([...this.#own.values()].map((event) => event.source));
    for (const source of sources) {
      // Not while more of the source may be left to drop.
      if (!onTop.has(source) && position === this.#position) this.#owed.delete(source);
      await this.#host.dropLanded(source, position);
    }
  }

  // --- telling

  #notify() {
    if (this.#notifying || this.#closing.signal.aborted) return;
    this.#notifying = true;
    queueMicrotask(() => {
      this.#notifying = false;
      if (this.#closing.signal.aborted || this.#replacing) return;
      const changed = this.#fold.takeChanged();
      const change = { state: this.state, pending: this.pending, position: this.position, caughtUp: this.caughtUp, changed, loaded: this.loaded, error: this.error };
      for (const listener of [...this.#listeners]) this.#host.call(listener, change);
    });
  }
}

export { SourceView };
