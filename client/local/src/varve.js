import { AppendQueue } from './append-queue.js';
import { asVarveError, closedError, invalid, plainError, refusesSource, VarveError } from './errors.js';
import { eventBody, name } from './event-body.js';
import { facade } from './facade.js';
import { ownEvent } from './folds.js';
import { GrantsView } from './grants.js';
import { HeldEntries } from './held-entries.js';
import { intentBody } from './intent-body.js';
import { Intents } from './intents.js';
import { LIMITS } from './limits.js';
import { unsentError } from './places.js';
import { PushLoop, REFUSED_CLIENT } from './push-loop.js';
import { Scope } from './scope.js';
import { SentEvents } from './sent-events.js';
import { SleepWatch } from './sleep-watch.js';
import { SourceView } from './source-view.js';
import { StreamLoop } from './stream-loop.js';
import { Alone, Tabs } from './tabs.js';
import { Verdicts } from './verdicts.js';
import { Backoff, deadline, inOwnTask } from './waiting.js';

/** One opened buffer in one tab. What its users see of it is described in varve-local.d.ts. */
class Varve {
  #onError;
  #onRejected;
  #whenRejected; // 'keep', 'discard', or a function that says which
  #limits; // of the log, for one event
  #insecure;
  #onClose;
  #onSignOut;
  #tabs;
  #views = new Set();
  #grants = null;
  #appends;
  #sleep;
  #reloading = null;
  #reloadAgain = false;
  #telling = false;
  #listeners = new Set();
  #drainers = new Set();
  #status = null;
  #statusQueued = false;
  #push = null;
  #stream = null;
  #leading = null;
  #together; // what makes this tab one of the browser's, or the only one
  #stay = null; // until the page is put aside, or closed
  #aside = false; // in the back/forward cache
  #renewed = 0; // when all connections were last begun anew
  #stop = new AbortController();
  #network = new AbortController();
  #failures = { push: null, stream: null };
  #started = false; // this tab leads, and the log answered it
  #pullFailures = new Map();
  #sync = { offline: false, started: false, idle: false, error: undefined };
  #notice = undefined;
  #simulated = false;
  #closing = null;
  logIdentity = null;
  grantsTag; // as the leading tab's stream reports it

  constructor({ store, identity, gateway, timing, limits, onError, onRejected, whenRejected, overlay, insecure, name, id, places, users, onLog, onClose, onSignOut }) {
    this.store = store;
    this.users = users;
    this.places = places;
    this.onLog = onLog;
    this.#onClose = onClose;
    this.#onSignOut = onSignOut;
    this.#limits = limits;
    this.gateway = gateway;
    this.timing = timing;
    this.clientId = identity?.clientId ?? '';
    this.publicKey = identity === undefined ? null : Object.freeze({ ...identity.jwk });
    this.#onError = onError;
    this.#onRejected = onRejected;
    this.#whenRejected = whenRejected;
    this.overlay = overlay;
    this.#insecure = insecure;
    const shared = store.shared && insecure === undefined;
    this.#together = () => (shared ? new Tabs(`varve:${name}`, id, (message) => this.#receive(message)) : new Alone());
    this.#tabs = this.#together();
    this.entries = new HeldEntries(this.clientId, (source) => this.#viewsOf(source));
    this.sent = new SentEvents(this.clientId);
    this.wished = new Intents(this, () => this.#intentsChanged()); // intents() is the users' list of them
    this.verdicts = new Verdicts(this, this.wished);
    this.#appends = new AppendQueue(this, (entries) => this.#stored(entries));
    this.#sleep = new SleepWatch({
      isAside: () => this.#aside,
      leads: () => this.#stream !== null,
      askLeader: () => this.#tabs.post({ t: 'hi', runs: true }),
      takeOver: () => this.#tabs.takeOver(),
      awake: (atMostEveryMs) => this.#awake(atMostEveryMs),
      online: () => this.#wakeAll(),
      offline: () => this.#cutNetwork(),
      putAside: () => this.#putAside(),
      comeBack: () => this.#comeBack(),
    });
    this.#status = this.#computeStatus();
  }

  async start() {
    if (this.#insecure !== undefined) return;
    await this.#reload();
    this.#sleep.start();
    this.#join();
    if (this.users === undefined) return;
    this.users.onClaimed = () => this.#tabs.post({ t: 'claimed' });
    this.users.onOtherUser = (error) => {
      if (this.#closing !== null) return;
      this.close();
      this.tell(error);
    };
    if (this.users.isClaimed) this.users.onClaimed();
  }

  /** Announces this tab to the others, and waits for its turn to lead. */
  #join() {
    this.#stay = new AbortController();
    this.#tabs.post({ t: 'hi' });
    this.#leading = this.#tabs
      .lead((signal) => this.#lead(signal), this.#stay.signal)
      .catch((error) => this.report(asVarveError(error, 'INTERNAL', 'this tab cannot lead')));
  }

  // --- for users

  get bufferId() {
    return this.entries.bufferId;
  }

  get status() {
    return this.#status;
  }

  onStatus(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  source(source, options = {}) {
    if (this.#closing !== null) throw closedError();
    name(source, 'source', this.#limits);
    for (const option of Object.keys(options)) {
      if (!['reduce', 'initial', 'cacheAs', 'keyPrefix'].includes(option)) throw invalid(option, `source() has no option '${option}'; it has reduce, initial, cacheAs, keyPrefix`);
    }
    if (options.reduce !== undefined && typeof options.reduce !== 'function') throw invalid('reduce', 'reduce must be a function (state, event) → state');
    if (options.reduce === undefined && (options.initial !== undefined || options.cacheAs !== undefined)) {
      throw invalid('initial', 'initial and cacheAs go with reduce: the default fold starts empty and is always cached');
    }
    return this.#follow(source, false, options);
  }

  list(prefix, options = {}) {
    if (this.#closing !== null) throw closedError();
    name(prefix, 'prefix', this.#limits);
    for (const option of Object.keys(options)) {
      if (option !== 'keyPrefix') throw invalid(option, `list() has no option '${option}'; it has keyPrefix`);
    }
    return this.#follow(prefix, true, options);
  }

  #follow(source, isList, { keyPrefix = '', ...options }) {
    const scope = new Scope(source, isList, keyPrefix === '' ? '' : name(keyPrefix, 'keyPrefix', this.#limits));
    const open = new Set([...this.#views].map((view) => view.scope.id)).add(scope.id);
    if (open.size > LIMITS.sources) throw invalid(isList ? 'prefix' : 'source', `at most ${LIMITS.sources} sources can be open: close one first`);
    return facade(this.openView(scope, options));
  }

  grants() {
    if (this.#closing !== null) throw closedError();
    return facade((this.#grants ??= new GrantsView(this, this.#stop.signal)));
  }

  async intend(wish) {
    this.#mustBeOpen();
    const source = `_varve/intents/${this.clientId}`;
    const { seed, body } = intentBody(source, wish, this.#limits);
    await this.#enqueue(source, body, seed);
    return this.wished.get(seed.id);
  }

  intents() {
    return this.wished.list();
  }

  onIntents(listener) {
    return this.wished.listen(listener);
  }

  async verdict(id) {
    this.#mustBeOpen();
    return this.wished.verdict(id);
  }

  async forget(id) {
    this.#mustBeOpen();
    await this.wished.forget(id);
  }

  simulateOffline(on) {
    this.publish({ t: 'simulate', on: on === true });
  }

  rejected() {
    return this.entries.rejected();
  }

  async discard(clientSeq) {
    this.#mustBeOpen();
    if (!(await this.store.discard(clientSeq))) throw new VarveError('NOT_FOUND', `no event ${clientSeq} is held as rejected`, { clientSeq });
    this.publish({ t: 'discarded', clientSeq });
  }

  async retry() {
    this.#mustBeOpen();
    await this.store.again();
    this.publish({ t: 'reload' });
    this.publish({ t: 'retry' });
    await this.#reload();
  }

  drained() {
    return new Promise((resolve, reject) => {
      this.#drainers.add({ resolve, reject });
      this.#checkDrained();
    });
  }

  async signOut({ discardUnsent = false } = {}) {
    this.#mustBeOpen();
    await this.#appends.storing;
    const { pending, rejected } = this.entries.counts;
    if (pending + rejected > 0 && !discardUnsent) throw unsentError(pending + rejected);
    this.#tabs.post({ t: 'signed-out' });
    await this.gateway.signOut();
    await this.close();
    await this.#onSignOut(discardUnsent);
  }

  close() {
    return (this.#closing ??= this.#close());
  }

  async #close() {
    this.#sleep.stop();
    this.verdicts.close();
    await this.#appends.storing;
    for (const view of [...this.#views]) {
      await view.persist().catch(() => {});
      view.close();
    }
    this.#stop.abort();
    this.#stay?.abort();
    this.#network.abort();
    this.gateway?.close();
    await this.#leading;
    await this.wished.close();
    this.#leave();
    while (this.#reloading !== null) await this.#reloading;
    this.#checkDrained();
    this.#listeners.clear();
    if (this.#insecure === undefined) await this.store.close();
    await this.#onClose?.();
  }

  #mustBeOpen() {
    if (this.#insecure !== undefined) throw this.#insecure;
    if (this.#closing !== null) throw closedError();
  }

  // --- appending

  /** Resolves once the event and its number are durable. */
  async append(source, event) {
    this.#mustBeOpen();
    return this.#enqueue(source, eventBody(name(source, 'source', this.#limits), event, this.#limits));
  }

  #enqueue(source, body, intent) {
    if (this.#status.pending + this.#appends.length >= LIMITS.unsentEvents) {
      throw new VarveError('BUFFER_FULL', `${LIMITS.unsentEvents} events wait to be sent already: sync first`);
    }
    return this.#appends.add(source, body, intent);
  }

  #stored(entries) {
    this.adopt(entries);
    this.wished.appended(entries);
    this.#tabs.post({ t: 'appended', entries });
    // In a task of its own, after the page has reacted: a transaction that is open while a dialogue is shown stops other tabs.
    inOwnTask(() => this.#push?.wake());
  }

  // --- entries in memory

  /** Takes over entries that the store has. */
  adopt(entries) {
    if (this.entries.adopt(entries)) this.statusChanged();
    else this.#reload(); // they are from before or after a change of buffers that this tab has not heard of yet
  }

  #viewsOf(source) {
    return [...this.#views].filter((view) => view.scope.covers(source));
  }

  #intentsChanged() {
    for (const view of this.#views) view.refreshWishes();
    this.verdicts.wake();
  }

  /** Reads the entries again; what is asked for meanwhile is done once more. */
  #reload() {
    this.#reloadAgain = this.#reloading !== null;
    this.#reloading ??= (async () => {
      try {
        do {
          this.#reloadAgain = false;
          this.wished.reloading();
          this.#replaceEntries(await this.store.load());
        } while (this.#reloadAgain);
      } catch (error) {
        this.tell(asVarveError(error, 'STORE_FAILED', 'the buffer could not be read'));
      } finally {
        this.#reloading = null;
      }
    })();
    return this.#reloading;
  }

  #replaceEntries({ bufferId, nextSeq, logIdentity, entries, intents }) {
    this.entries.replace(bufferId, nextSeq, entries);
    this.sent.use(bufferId, entries.find((entry) => entry.state === 'pending')?.seq ?? nextSeq);
    this.logIdentity ??= logIdentity;
    this.wished.replace(intents);
    for (const view of this.#views) view.refreshOwn();
    this.statusChanged();
  }

  // --- messages: to this tab and all others

  publish(message) {
    this.#receive(message);
    this.#tabs.post(message);
  }

  /** To the other tabs only. */
  post(message) {
    this.#tabs.post(message);
  }

  #receive(message) {
    if (this.#stop.signal.aborted) return;
    switch (message.t) {
      case 'appended':
        this.adopt(message.entries);
        this.wished.appended(message.entries);
        this.#push?.wake();
        break;
      case 'intents':
        this.wished.stored(message.changes);
        break;
      case 'landed':
        this.#receiveLanded(message);
        break;
      case 'pulled':
        for (const view of this.#views) view.pulled(message);
        break;
      case 'reconnected':
        for (const view of this.#views) view.checkExpiry();
        break;
      case 'rejected':
        this.#receiveRejected(message.entry);
        break;
      case 'discarded':
        this.#receiveDiscarded(message.clientSeq);
        break;
      case 'reload':
        if (message.unlanded) this.entries.forgetLanded();
        this.#reload().then(() => this.#push?.wake());
        break;
      case 'identity':
        this.logIdentity = message.logIdentity;
        this.#wakeViews();
        this.#stream?.wake();
        break;
      case 'reset':
        this.logIdentity = message.logIdentity;
        this.entries.forgetLanded();
        this.#reload(); // unsent events stay visible until it is done
        this.#rebase();
        break;
      case 'rebase':
        this.#rebase();
        break;
      case 'sync':
        this.#sleep.heardLeader();
        if (this.#stream === null) {
          this.#sync = message.sync;
          if (!message.sync.knowsScopes && this.#needsNewLeader) this.#tabs.takeOver();
          this.statusChanged();
        }
        break;
      case 'simulate':
        this.#simulate(message.on);
        break;
      case 'retry':
        this.#notice = undefined;
        this.#appends.error = null;
        this.#wakeAll();
        break;
      case 'report':
        this.#notice = message.error;
        this.tell(new VarveError(message.error.code, message.error.detail, message.error));
        this.statusChanged();
        break;
      case 'signed-out':
        this.tell(new VarveError('SIGNED_OUT', 'another tab signed out'));
        this.close();
        break;
      case 'claimed':
        this.users?.claimedElsewhere().catch(() => {}); // onOtherUser tells
        break;
      case 'refused':
        for (const view of this.#views) if (message.sources.includes(view.scope.id)) view.renew();
        this.viewsChanged();
        break;
      case 'doubt':
        if (this.#push !== null) this.recheck(message.rebase);
        break;
      case 'hi':
        // While it shows a dialogue, Firefox hands a page its messages, and stops its timers and requests.
        if (message.runs) setTimeout(() => this.#answer());
        else this.#answer();
        break;
      case 'who':
        this.#sleep.heardLeader();
        this.#tellOpen();
        break;
      case 'awake':
        if (this.#stream !== null) this.#renewConnections(message.atMostEveryMs);
        break;
      case 'open':
        if (this.#stream !== null) {
          this.#stream.opened(message.tab, message.scopes ?? message.sources);
          this.#tabs.onGone(message.tab, () => this.#stream?.tabGone(message.tab));
        }
        break;
      case 'bye':
        this.#stream?.tabGone(message.tab);
        break;
      default: // none of ours
    }
  }

  /** Whether this tab uses what a leading tab of an earlier release would not serve. */
  get #needsNewLeader() {
    return this.wished.records.size > 0 || [...this.#views].some((view) => !view.scope.isWholeSource);
  }

  /** Sends the state of syncing to the other tabs, if this one leads. */
  #answer() {
    if (this.#stream === null) return;
    this.#tabs.post({ t: 'sync', sync: this.#sync });
    this.#tabs.post({ t: 'simulate', on: this.#simulated });
  }

  #receiveLanded({ bufferId, through, positions, head }) {
    if (bufferId !== this.entries.bufferId) {
      this.#reload(); // from before or after a change of buffers that is on its way to us
      return;
    }
    if (this.#push === null) this.sent.forgetThrough(through);
    this.entries.landed(through, positions, head);
    this.statusChanged();
  }

  #rebase() {
    this.#stream?.forget();
    for (const view of this.#views) view.rebase();
    this.statusChanged();
  }

  /** The log refused an event for good: all applications are told, and whoever leads decides what becomes of it. */
  async refused(entry) {
    if (entry.intent !== undefined) {
      // The store has made it a void, and the intent has the problem.
      this.publish({ t: 'reload' });
      await this.#reloading;
      return;
    }
    this.publish({ t: 'rejected', entry });
    // A closing tab ignores messages, so tell its application directly: it may be the only one.
    if (this.#stop.signal.aborted) this.#tellRejected(entry);
    let decision = this.#whenRejected;
    if (typeof decision === 'function') {
      try {
        decision = await decision(this.#rejection(entry));
      } catch (error) {
        this.tell(asVarveError(error, 'INTERNAL', `whenRejected failed on event ${entry.seq}, which is kept`));
      }
    }
    if (decision !== 'discard') return;
    await this.store.discard(entry.seq);
    this.publish({ t: 'discarded', clientSeq: entry.seq });
  }

  #rejection(entry) {
    return { clientSeq: entry.seq, event: ownEvent(entry, this.clientId), problem: entry.problem };
  }

  #receiveRejected(entry) {
    if (!this.entries.reject(entry)) this.#reload();
    this.statusChanged();
    this.#tellRejected(entry);
  }

  #receiveDiscarded(clientSeq) {
    this.entries.discard(clientSeq);
    this.#push?.wake();
    this.statusChanged();
  }

  #tellRejected(entry) {
    const { source, seq, problem } = entry;
    this.tell(new VarveError('REJECTED', `event ${seq} of ${source} was refused for good: ${problem.code}: ${problem.detail}`, { ...problem, clientSeq: seq }));
    if (this.#onRejected !== undefined) this.call(this.#onRejected, this.#rejection(entry));
  }

  // --- what the loops and views use

  /** Nothing may go out: switched off by hand, or put aside. */
  get held() {
    return this.#simulated || this.#aside;
  }

  get network() {
    return this.#network.signal;
  }

  get mayPull() {
    return this.logIdentity !== null && !this.held && this.#insecure === undefined;
  }

  get isOffline() {
    return this.#simulated || this.#sync.offline || this.#insecure !== undefined;
  }

  backoff() {
    return new Backoff(this.timing);
  }

  delayAfter(error, backoff) {
    const slow = REFUSED_CLIENT.has(error.code) ? Math.min(LIMITS.refusedMs, this.timing.backoffMaxMs) : 0;
    return backoff.next(Math.max(slow, error.retryAfterMs ?? 0));
  }

  async request(method, path, options) {
    this.#requireOnline();
    return this.gateway.json(method, path, { signal: this.network, ...options });
  }

  async pull(path, parameters, signal) {
    this.#requireOnline();
    const { logIdentity } = this;
    const both = deadline(Infinity, signal, this.network);
    try {
      const page = await this.gateway.json('GET', path, { parameters: { ...parameters, logIdentity }, signal: both.signal });
      if (page.logIdentity !== logIdentity) throw new VarveError('LOG_IDENTITY_MISMATCH', `the log is ${page.logIdentity}, not ${logIdentity}`);
      return page;
    } catch (error) {
      if (error.code === 'LOG_IDENTITY_MISMATCH') this.recheck(false);
      throw error;
    } finally {
      both.done();
    }
  }

  /** Checked before each request: the tab may have gone offline since the caller last looked. */
  #requireOnline() {
    if (this.held) throw new VarveError('ABORTED', 'offline by hand, or put aside');
  }

  /** Makes the leading tab check whether the log was replaced. */
  recheck(rebase) {
    if (this.#push === null) {
      this.#tabs.post({ t: 'doubt', rebase });
      return;
    }
    this.#push.recheck();
    if (rebase) this.publish({ t: 'rebase' });
  }

  /** Everything of the buffer up to that number has landed. */
  async landed(bufferId, through, positions, head) {
    await this.store.landed(bufferId, through, positions, head);
    const sources = this.entries.sourcesThrough(through).filter((source) => !this.#stream.has(source) && this.#viewsOf(source).length === 0);
    this.publish({ t: 'landed', bufferId, through, positions, head });
    for (const source of sources) await this.dropLanded(source, Number.MAX_SAFE_INTEGER);
  }

  /** For a source that may not be open itself: what landed is in the log, and its cached state catches up when it is opened. */
  async dropLanded(source, position) {
    if ((await this.store.dropLanded(source, position)) > LIMITS.keptLanded) {
      await this.store.forgetSource(source);
      await this.store.dropLanded(source, position);
    }
  }

  /** The newest state of a source that a list has cached, if any. */
  async listedState(scope) {
    await Promise.all([...this.#views].filter((view) => view.scope.lists(scope)).map((list) => list.flush()));
    const states = await this.store.loadFromLists(scope.name, (id) => Scope.of(id).lists(scope));
    const [newest] = states.filter(({ logIdentity }) => logIdentity === this.logIdentity).sort((a, b) => b.position - a.position);
    return newest && { ...newest, events: newest.events.filter(scope.selects) };
  }

  openView(scope, options) {
    const view = new SourceView(this, scope, options);
    this.#views.add(view);
    return view;
  }

  /** Whether a view of this tab would show an event of that source and key. */
  isShown(event) {
    return [...this.#views].some((view) => view.scope.selects(event));
  }

  viewClosed(view) {
    this.#views.delete(view);
    this.#pullFailures.delete(view);
    this.viewsChanged();
  }

  /** Tells whoever leads what this tab follows, and from where. */
  viewsChanged() {
    if (this.#telling) return;
    this.#telling = true;
    queueMicrotask(() => {
      this.#telling = false;
      this.#tellOpen();
      this.statusChanged();
    });
  }

  #tellOpen() {
    const lowest = new Map();
    for (const view of this.#views) {
      const position = view.follows;
      if (position !== null) lowest.set(view.scope.id, Math.min(position, lowest.get(view.scope.id) ?? Infinity));
    }
    const sources = [...lowest];
    if (this.#stream !== null) this.#stream.opened(this.#tabs.id, sources);
    // A tab of an earlier release reads only `sources`, and knows only whole ones.
    else this.#tabs.post({ t: 'open', tab: this.#tabs.id, sources: sources.filter(([id]) => Scope.of(id).isWholeSource), scopes: sources });
  }

  // --- leading

  async #lead(signal) {
    if (signal.aborted) return;
    this.#push = new PushLoop(this);
    this.#stream = new StreamLoop(this);
    this.#started = false;
    this.#sync = { offline: false, started: false, idle: false, error: undefined, knowsScopes: true };
    this.#tellOpen();
    this.#tabs.post({ t: 'who' });
    await Promise.all([this.#push.run(signal), this.#stream.run(signal)]);
    this.#push = null;
    this.#stream = null;
    this.#failures = { push: null, stream: null };
    // Ask the new leader for its state, and tell it which sources are open here.
    this.#tabs.post({ t: 'hi' });
    this.viewsChanged();
  }

  /** Records the last error of a loop; null after a success. */
  syncFailed(loop, error) {
    const before = this.#failures[loop];
    this.#failures[loop] = error;
    if (error === null && loop === 'push') this.#started = true;
    if (error !== null && error.code !== before?.code && error.code !== 'OTHER_USER') this.tell(error);
    this.statusChanged();
  }

  pullFailed(view, error) {
    if (error === null) this.#pullFailures.delete(view);
    else {
      if (this.#pullFailures.get(view)?.code !== error.code) this.tell(error);
      this.#pullFailures.set(view, error);
    }
    this.statusChanged();
  }

  // --- being offline and online again

  #simulate(on) {
    if (on === this.#simulated) return;
    this.#simulated = on;
    this.#cutNetwork();
    this.#wakeAll();
  }

  #cutNetwork() {
    this.#network.abort();
    this.#network = new AbortController();
  }

  #wakeAll() {
    this.#push?.hurry();
    this.#stream?.hurry();
    this.#wakeViews();
    this.statusChanged();
  }

  #wakeViews() {
    for (const view of this.#views) view.wake();
    this.#grants?.wake();
    this.verdicts.wake();
  }

  // --- sleeping and waking up

  /** Connections may be dead without a sign of it, and other tabs' messages lost: asks for everything there is. */
  #awake(atMostEveryMs = LIMITS.renewMs) {
    this.#sleep.reset();
    this.#renewConnections(atMostEveryMs);
    this.#tabs.post({ t: 'awake', atMostEveryMs });
    this.#tabs.post({ t: 'hi' });
    this.#reload().then(() => this.#push?.wake());
    for (const view of this.#views) view.renew();
    this.viewsChanged();
  }

  #renewConnections(atMostEveryMs) {
    const now = Date.now();
    if (Math.abs(now - this.#renewed) < atMostEveryMs) return;
    this.#renewed = now;
    this.#cutNetwork();
    this.#wakeAll();
  }

  /** The page goes, or into the back/forward cache: a page that holds a lock would not be taken in. */
  #putAside() {
    for (const view of this.#views) view.persist().catch(() => {});
    this.#aside = true;
    this.#stay.abort();
    this.#network.abort();
    this.#leave();
  }

  async #comeBack() {
    await this.#leading;
    if (this.#closing !== null || !this.#aside) return;
    this.#aside = false;
    this.#renewed = 0;
    this.#tabs = this.#together();
    this.#join();
    this.#awake();
  }

  #leave() {
    this.#tabs.post({ t: 'bye', tab: this.#tabs.id });
    this.#tabs.close();
  }

  // --- status

  statusChanged() {
    if (this.#statusQueued) return;
    this.#statusQueued = true;
    queueMicrotask(() => {
      this.#statusQueued = false;
      if (this.#stream !== null) this.#computeSync();
      if (this.grantsTag !== this.#sync.grantsTag) {
        this.grantsTag = this.#sync.grantsTag;
        if (this.grantsTag !== undefined) this.#wakeViews(); // a denied view may be allowed now
      }
      const status = this.#computeStatus();
      this.#checkDrained();
      if (JSON.stringify(status) === JSON.stringify(this.#status)) return;
      this.#status = status;
      if (this.isOffline) for (const view of this.#views) view.offline();
      for (const listener of [...this.#listeners]) this.call(listener, status);
    });
  }

  #computeSync() {
    const { push, stream } = this.#failures;
    const before = JSON.stringify(this.#sync);
    const error = push ?? stream;
    this.#sync = {
      offline: error !== null && !this.#stream.isOpen,
      started: this.#started,
      idle: this.#stream.isIdle,
      error: plainError(error),
      knowsScopes: true,
      grantsTag: this.#stream.grantsTag,
    };
    if (JSON.stringify(this.#sync) !== before) this.#tabs.post({ t: 'sync', sync: this.#sync });
  }

  #computeStatus() {
    const counts = this.entries.counts;
    const failed = [...this.#pullFailures.values()][0];
    const error = plainError(this.#insecure) ?? plainError(this.#appends.error) ?? this.#sync.error ?? plainError(failed) ?? this.#notice;
    const busy = counts.pending + counts.void > 0 || !this.#sync.started || !this.#sync.idle || this.#sync.error !== undefined;
    let state = 'online';
    if (this.#insecure !== undefined) state = 'insecure-context';
    else if (this.isOffline) state = 'offline';
    else if (counts.rejected > 0) state = 'rejected';
    else if (busy || [...this.#views].some((view) => !view.caughtUp && !refusesSource(view.error))) state = 'syncing';
    return Object.freeze({
      state,
      pending: counts.pending,
      rejected: counts.rejected,
      ...(error === undefined ? {} : { error }),
      simulatedOffline: this.#simulated,
      leader: this.#stream !== null,
    });
  }

  #checkDrained() {
    if (this.#drainers.size === 0) return;
    const counts = this.entries.counts;
    const settle = (how, value) => {
      for (const drainer of this.#drainers) drainer[how](value);
      this.#drainers.clear();
    };
    const isDrained = counts.pending + counts.void === 0 && this.#appends.length === 0 && this.#appends.storing === null;
    if (isDrained && counts.rejected === 0) settle('resolve');
    else if (isDrained) {
      const { clientSeq, problem } = this.rejected()[0];
      settle('reject', new VarveError('REJECTED', `event ${clientSeq} was refused for good: ${problem.code}: ${problem.detail}`, { clientSeq }));
    } else if (this.#stop.signal.aborted) settle('reject', closedError());
  }

  /** Tells this tab's application. */
  tell(error) {
    if (this.#onError !== undefined) this.call(this.#onError, error);
  }

  /** Tells the applications in all tabs, and shows it until somebody calls retry(). */
  report(error) {
    this.publish({ t: 'report', error: plainError(error) });
  }

  /** Calls a listener of the application. What it throws is reported, and stops no loop. */
  call(listener, value) {
    try {
      listener(value);
    } catch (error) {
      if (typeof globalThis.reportError === 'function') globalThis.reportError(error);
      else console.error('varve-local: a listener failed', error);
    }
  }
}

export { Varve };
