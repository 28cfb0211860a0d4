import { asVarveError, refusesSource, VarveError } from '../errors.js';
import { parseEvents } from '../events/numbers.js';
import { decidedFor } from '../events/intent-record.js';
import { LIMITS } from '../limits.js';
import { isUnder, outermost, Scope, streamParameters } from '../events/scope.js';
import { deadline, Wakeup } from '../waiting.js';
import { SseParser } from './sse-parser.js';
import { StreamedScopes } from './streamed-scopes.js';

/** The one stream of a browser: what all open sources of all its tabs miss, from the lowest of their positions. */
class StreamLoop {
  #host;
  #wake = new Wakeup();
  #hurry = new Wakeup();
  #backoff;
  #retryMs = 1000;
  #scopes = new StreamedScopes();
  #streaming = []; // the sources of the stream now
  #cursor = 0; // everything up to here was published for all of them
  #recent = []; // the last chunks up to the cursor, for scopes that join a little behind it
  #connection = null;
  #restreaming = null;
  #refused = ''; // the sources of the last stream, if it was refused for one of them
  #grantsTag; // the last one that a gateway reported
  #interrupted = false; // the last stream ended for another reason than a change of sources

  constructor(host) {
    this.#host = host;
    this.#backoff = host.connection.backoff();
  }

  wake() {
    this.#wake.raise();
  }

  /** What failed may work now. */
  hurry() {
    if (this.#scopes.resetCapacity()) this.#changed();
    this.#backoff.reset();
    this.#hurry.raise();
    this.#wake.raise();
  }

  /** The sources a tab has open, with the position from which each goes on. */
  opened(tab, sources, viewed) {
    this.#scopes.set(tab, sources, viewed);
    this.#changed();
  }

  tabGone(tab) {
    if (this.#scopes.deleteTab(tab)) this.#changed();
  }

  /** All positions are void: the tabs tell new ones. */
  forget() {
    this.#scopes.delete();
    this.#cursor = 0;
    this.#recent = [];
    this.#changed();
  }

  /** Whether what is open is being followed. */
  get isIdle() {
    return this.#connection === null ? this.#wanted().sources.length === 0 : this.#connection.caughtUp && !this.#connection.isOutdated;
  }

  get leftOut() {
    return this.#scopes.selection.leftOut;
  }

  get isOpen() {
    return this.#connection?.open ?? false;
  }

  /** Undefined unless the stream would report a change. */
  get grantsTag() {
    return this.isOpen ? this.#grantsTag : undefined;
  }

  #changed() {
    // A scope within a streamed list joins at once.
    const wanted = this.#wanted();
    const serves = this.#serves(wanted, this.#recent[0]?.from);
    if (this.#connection !== null) this.#connection.isOutdated = !serves;
    if (serves) {
      this.#streaming = wanted.sources;
      if (wanted.after < this.#cursor) this.#deliver({ ...this.#recent.at(-1), from: wanted.after, events: this.#recent.flatMap(({ events }) => events) });
    }
    clearTimeout(this.#restreaming);
    // Until the stream opens, this timer may be all that keeps Node.js running.
    this.#restreaming = setTimeout(() => {
      if (!this.#serves(this.#wanted())) this.#connection?.abort.abort();
      this.#wake.raise();
    }, LIMITS.restreamMs);
  }

  /** Behind the cursor is a tab that was away: it gets what it missed with everybody. */
  #serves({ roots, after }, oldest = this.#cursor) {
    return after >= oldest && JSON.stringify(roots) === JSON.stringify(outermost(this.#streaming));
  }

  #wanted() {
    return { ...this.#scopes.selection, after: this.#scopes.after };
  }

  async run(signal) {
    while (!signal.aborted) {
      const { sources, roots } = this.#wanted();
      if (this.#host.connection.isPaused || sources.length === 0 || this.#host.connection.logIdentity === null) {
        this.#streaming = [];
        this.#host.sync.attempted('stream', null);
        await this.#wake.wait(signal);
        continue;
      }
      try {
        await this.#follow(sources, signal);
      } catch (error) {
        if (signal.aborted) break;
        if (error.code === 'ABORTED' || error.code === 'RESTART') continue;
        if (exceedsStreamLimit(error, roots.length)) {
          if (this.#scopes.shrink()) continue;
          this.#host.gateway.moveOn();
          this.#host.sync.attempted('stream', new VarveError('TOO_MANY_SOURCES', `the gateway or a proxy rejects a stream of ${roots.length} sources and lists: ${error.detail}`, error));
        } else if (!(await this.#findRefused(this.#streaming, error))) this.#host.sync.attempted('stream', asVarveError(error, 'NETWORK', 'the stream broke'));
        await this.#hurry.wait(signal, this.#host.connection.delayAfter(error, this.#backoff));
      }
    }
    clearTimeout(this.#restreaming);
  }

  /** One source refuses the stream for all: each asks for itself, and is followed again if it may be read. False if that did not help. */
  async #findRefused(sources, error) {
    if (!refusesSource(error) && error.code !== 'EVENTS_MISSING') return false;
    const again = this.#refused === JSON.stringify(sources);
    this.#refused = JSON.stringify(sources);
    let refused = sources;
    if (error.code === 'PERMISSION_DENIED') {
      this.#host.login.denied();
      const readable = await this.#host.grants.fetch().catch(() => []);
      const denied = sources.filter((id) => !isUnder(readable, Scope.of(id).name));
      if (denied.length > 0) refused = denied;
    }
    // A frozen tab would never take back its denied source, so the tabs announce these again.
    this.#scopes.delete(refused);
    this.#host.tab.publish({ t: 'refused', sources: refused });
    return !again;
  }

  async #follow(sources, signal) {
    const abort = new AbortController();
    const limit = deadline(Infinity, signal, this.#host.connection.signal, abort.signal);
    const connection = (this.#connection = { abort, open: false, caughtUp: false, silent: false });
    const { connection: { logIdentity }, timing } = this.#host;
    let watchdog;
    let end = null;
    try {
      this.#streaming = sources;
      this.#cursor = this.#wanted().after;
      this.#recent = [];
      const { gateway, sent } = this.#host;
      const { selection, parts } = streamParameters(outermost(sources));
      const openedAt = Date.now();
      const grants = this.#grantsTag ?? 'unknown';
      const body = await gateway.stream({ ...selection, after: this.#cursor, logIdentity, grants, confirm: true, ...parts, ...sent.parameters }, limit.signal);
      const reader = body.getReader();
      const chunk = new ChunkOfStream();
      const parser = new SseParser({
        onMessage: (message) => chunk.take(message),
        onRetry: (ms) => (this.#retryMs = Math.min(ms, LIMITS.retryAfterMs)),
      });
      while (end === null) {
        clearTimeout(watchdog);
        watchdog = setTimeout(() => {
          connection.silent = true;
          abort.abort();
        }, timing.watchdogMs);
        const { done, value } = await reader.read();
        if (limit.signal.aborted) throw new VarveError('ABORTED', 'the stream was ended');
        if (done) throw new VarveError('NETWORK', 'the stream was cut');
        parser.push(value);
        if (chunk.hello !== null && !connection.open) {
          connection.open = true;
          if (this.#interrupted) this.#host.tab.publish({ t: 'reconnected' });
          this.#interrupted = false;
          this.#refused = '';
          this.#backoff.reset();
          this.#host.sync.attempted('stream', null);
        }
        await sent.complete(chunk.events, limit.signal);
        if (limit.signal.aborted) throw new VarveError('ABORTED', 'the stream was ended');
        this.#publish(chunk, logIdentity);
        if (chunk.confirmed?.position <= this.#cursor) {
          const time = Math.min(Date.now(), openedAt + chunk.confirmed.sinceOpenedMs);
          this.#host.tab.publish({ t: 'confirmed', logIdentity, position: chunk.confirmed.position, time });
          chunk.confirmed = undefined;
        }
        if (chunk.grantsTag !== undefined && chunk.grantsTag !== this.#grantsTag) {
          this.#grantsTag = chunk.grantsTag;
          this.#host.reporter.changed();
        }
        if (chunk.renew) this.#host.gateway.renewToken();
        chunk.renew = false;
        end = chunk.end;
      }
    } catch (error) {
      if (connection.silent) throw new VarveError('NETWORK', `the stream was silent for ${timing.watchdogMs} ms`);
      if (abort.signal.aborted && !signal.aborted) throw new VarveError('RESTART', 'the sources are others now');
      if (limit.signal.aborted) throw new VarveError('ABORTED', 'the stream was ended');
      if (error.code === 'LOG_IDENTITY_MISMATCH' || error.code === 'OUT_OF_RANGE') this.#host.sync.recheck(error.code === 'OUT_OF_RANGE');
      throw asVarveError(error, 'NETWORK', 'the stream was cut');
    } finally {
      clearTimeout(watchdog);
      this.#interrupted ||= connection.silent || !abort.signal.aborted;
      abort.abort(); // lets go of the connection, whatever the reason
      limit.done();
      this.#connection = null;
      this.#host.reporter.changed();
    }
    await this.#ended(end, signal);
  }

  #publish(chunk, logIdentity) {
    // The events decided for an own intent replace it in one step: their verdict is the end of them.
    const { verdicts, intents } = this.#host;
    if (intents.records.has(chunk.lastDecidedFor) && this.#streaming.includes(verdicts.source)) return;
    const { events, to, caughtUp } = chunk.drain();
    if (caughtUp) this.#caughtUp(this.#connection);
    if (to === 0) return;
    const from = this.#cursor;
    this.#cursor = Math.max(this.#cursor, to);
    const pulled = { logIdentity, from, to: this.#cursor, events, caughtUp, at: Date.now() };
    this.#recent = [...this.#recent.slice(-LIMITS.recentChunks).filter(({ at }) => pulled.at - at < LIMITS.recentMs), pulled];
    this.#deliver(pulled);
  }

  async #caughtUp(connection) {
    await null; // until the chunk is delivered
    await this.#host.storeKept();
    connection.caughtUp = true;
    this.#host.reporter.changed();
  }

  #deliver(pulled) {
    this.#scopes.advance(this.#streaming, this.#cursor);
    this.#host.tab.publish({ t: 'pulled', sources: this.#streaming, ...pulled });
  }

  /** The gateway said how it goes on. */
  async #ended({ type, data }, signal) {
    switch (type) {
      case 'reauthenticate':
        this.#host.gateway.forgetToken();
        // A new one that ends at once again is not asked for in a hurry.
        return this.#hurry.wait(signal, Math.random() * this.#host.timing.backoffMinMs);
      case 'reconnect':
        this.#host.gateway.moveOn();
        return this.#hurry.wait(signal, Math.random() * this.#retryMs);
      case 'reset':
        this.#host.sync.recheck(data.logIdentity === this.#host.connection.logIdentity);
        throw new VarveError('LOG_IDENTITY_MISMATCH', data.reason ?? 'the log is another one');
      default:
        throw new VarveError(data.code ?? 'NETWORK', data.detail ?? 'the stream failed', data);
    }
  }
}

/** Whether a stream was rejected for its size. Some proxies answer a long request line with a bare 400. */
function exceedsStreamLimit({ status, code }, count) {
  if (status === 414 || status === 431) return true;
  return code === 'HTTP_400' && count > LIMITS.fewSources;
}

/** What one piece of a stream brought. */
class ChunkOfStream {
  #events = [];
  #to = 0;
  #caughtUp = false;
  hello = null;
  grantsTag;
  confirmed;
  renew = false;
  end = null;

  take({ type, data }) {
    if (this.end !== null) return;
    const value = parseEvents(data);
    switch (type) {
      case 'message':
      case 'own':
        this.#events.push(value);
        this.#to = value.position;
        break;
      case 'caught-up':
      case 'checkpoint':
      case 'confirmed':
        if (type === 'confirmed') this.confirmed = value;
        this.#to = Math.max(this.#to, value.position);
        this.#caughtUp ||= type === 'caught-up';
        break;
      case 'hello':
        this.hello = value;
        break;
      case 'grants':
        this.grantsTag = value.tag;
        break;
      case 'renew':
        this.renew = true;
        break;
      case 'reauthenticate':
      case 'reconnect':
      case 'reset':
      case 'problem':
        this.end = { type, data: value };
        break;
      default: // a newer gateway's, and nothing to us
    }
  }

  get events() {
    return this.#events;
  }

  /** The intent that the newest event was decided for, if the stream has not gone on behind it. */
  get lastDecidedFor() {
    const last = this.#events.at(-1);
    return last?.position === this.#to && !last.source.startsWith('_varve/') ? decidedFor(last) : undefined;
  }

  drain() {
    const drained = { events: this.#events, to: this.#to, caughtUp: this.#caughtUp };
    this.#events = [];
    this.#to = 0;
    this.#caughtUp = false;
    return drained;
  }
}

export { StreamLoop };
