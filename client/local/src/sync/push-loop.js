import { utf8Length } from '../encoding.js';
import { asVarveError, plainError, VarveError } from '../errors.js';
import { LIMITS } from '../limits.js';
import { isWholeUnit, pendingUnits, unitsOf } from '../events/entries.js';
import { Wakeup } from '../waiting.js';
import { Pace } from './pace.js';
import { firstUndecidedIntent, isPrematureDenial, rejectRefused } from './refusals.js';

/** Refused because of what is in the run; without a number, a smaller run finds out which event it is. */
const REFUSED_RUN = new Set(['INVALID_ARGUMENT', 'PAYLOAD_TOO_LARGE', 'HTTP_413', 'ORIGIN_DIVERGED']);
const NOT_OF_AN_EVENT = new Set(['clientId', 'bufferId', 'logIdentity', 'log']);

const SPLIT_UNIT = { code: 'INVALID_ARGUMENT', detail: 'a tab of an earlier release has rejected or discarded part of its unit' };

const unitAt = (run, seq) => unitsOf(run).find((unit) => unit.some((entry) => entry.seq === seq));

/** Drains the buffer in order. Whatever the outcome of a push, sending the run again is safe. */
class PushLoop {
  #host;
  #wake = new Wakeup();
  #hurry = new Wakeup(); // ends a wait after a failure, which new work does not
  #backoff;
  #checked = false;
  #through = 0; // up to which number the log has this buffer
  #limit = LIMITS.batchEvents;
  #pace;
  #signal;
  #acknowledged = null; // {bufferId, through}: entries that need not be read again
  #refusal = null; // {bufferId, seq, entry, problem, others}: goes no further before what is before it has landed

  constructor(host) {
    this.#host = host;
    this.#backoff = host.connection.backoff();
    this.#pace = new Pace(host.timing.requestTimeoutMs, LIMITS.batchBytes);
  }

  /** Something may be there to push. */
  wake() {
    this.#wake.raise();
  }

  /** What failed may work now. */
  hurry() {
    this.#backoff.reset();
    this.#hurry.raise();
    this.#wake.raise();
  }

  /** The log may be another one: ask before anything else goes out. */
  recheck() {
    this.#checked = false;
    this.#wake.raise();
  }

  async run(signal) {
    this.#signal = signal;
    while (!signal.aborted) {
      if (this.#host.connection.isPaused) {
        await this.#wake.wait(signal);
        continue;
      }
      try {
        if (!this.#checked) await this.#check();
        const idle = !(await this.#step());
        this.#backoff.reset();
        this.#host.sync.attempted('push', null);
        if (idle) await this.#wake.wait(signal);
      } catch (error) {
        if (signal.aborted) return;
        if (error.code === 'ABORTED') continue;
        this.#host.sync.attempted('push', asVarveError(error, 'INTERNAL', 'the push loop failed'));
        await this.#hurry.wait(signal, this.#host.connection.delayAfter(error, this.#backoff));
      }
    }
  }

  /** Learns which log this is and what it has of this buffer. */
  async #check() {
    const { store, clientId } = this.#host;
    const { bufferId, logIdentity: known, former = [] } = await store.buffer();
    const ask = (id, optional) => this.#host.connection.request('GET', '/v1/origin', { parameters: { bufferId: id, clientId, ...optional } });
    const askRestored = (id) => ask(id, { formerLog: known });
    const askedAt = Date.now();
    let origin = await ask(bufferId);
    if (known !== null && known !== origin.logIdentity) origin = await askRestored(bufferId);
    await this.#host.onLog(known, origin.logIdentity).catch((error) => {
      this.#host.tab.publish({ t: 'reload' });
      throw error;
    });
    this.#through = origin.landedThrough;
    if (known === null) {
      await store.setLogIdentity(origin.logIdentity);
      this.#host.tab.publish({ t: 'identity', logIdentity: origin.logIdentity });
    } else if (known !== origin.logIdentity) {
      const kept = ({ cutAfter, landedThrough }) => cutAfter ?? landedThrough;
      const formerNow = await Promise.all(former.map(async ([id]) => [id, kept(await askRestored(id))]));
      const rotated = await store.rotate({ ...origin, bufferId, forgetStates: true, former: formerNow });
      if (rotated !== null) {
        this.#through = 0;
        this.#refusal = null;
        this.#host.tab.publish({ t: 'reset', logIdentity: origin.logIdentity });
        const what = `the log is ${origin.logIdentity} now, it was ${known}: everything is read again`;
        this.#host.reporter.report(new VarveError('LOG_IDENTITY_CHANGED', what + this.#moved(rotated)));
        this.#reportLost(rotated.lost);
        formerNow.forEach(([id, through], i) => through < former[i][1] && this.#reportLost([through + 1, former[i][1]], ` of the earlier buffer ${id}`));
        const lost = origin.lostEvents - (origin.landedThrough - kept(origin));
        if (lost > 0) this.#host.reporter.report(new VarveError('EVENTS_LOST', `the restored log lacks ${lost} of the events up to number ${kept(origin)}`));
        await this.#host.rejections.report(unitsOf(rotated.withheld));
      }
    } else if (this.#host.connection.logIdentity !== known) {
      this.#host.tab.publish({ t: 'identity', logIdentity: known });
    }
    this.#host.tab.publish({ t: 'confirmed', logIdentity: origin.logIdentity, position: origin.head, time: askedAt });
    this.#checked = true;
  }

  #moved({ moved, bufferId }) {
    return moved === 0 ? '' : `; ${moved} buffered events moved to the buffer ${bufferId}`;
  }

  #reportLost(lost, ofBuffer = '') {
    if (lost === null) return;
    const [first, last] = lost;
    this.#host.reporter.report(
      new VarveError('EVENTS_LOST', `among the numbers ${first} to ${last}${ofBuffer} are events that had landed, and that neither the log nor the buffer has now`),
    );
  }

  /** Pushes one run, or settles what stops the queue. Returns whether there may be more to do. */
  async #step() {
    const { store } = this.#host;
    const { places } = this.#host;
    const { bufferId, nextSeq, run, foreign } = await store.unsent({
      maxEvents: this.#limit, maxBytes: this.#pace.bytes, acknowledged: this.#acknowledged, isOurs: (entry) => places.isOurs(entry),
    });
    if (this.#refusal !== null && this.#refusal.bufferId !== bufferId) this.#refusal = null;
    const split = pendingUnits(run).find((unit) => !isWholeUnit(unit));
    if (split !== undefined && !(this.#refusal?.seq <= split[0].seq)) this.#refusal = { bufferId, seq: split[0].seq, problem: SPLIT_UNIT };
    const refused = this.#refusal?.seq;
    const batch = refused === undefined ? run : run.filter((entry) => entry.seq < refused);
    if (batch.length > 0) {
      await this.#push(bufferId, batch);
      return true;
    }
    if (run.length > 0) {
      // Another tab may have settled it meanwhile.
      if (run[0].seq === refused) await this.#reject(bufferId, run, this.#refusal);
      this.#refusal = null;
      return true;
    }
    if (foreign !== null) {
      await places.leave(store, foreign.unit ? unitAt((await store.load()).entries, foreign.seq) : [foreign]);
      this.#host.tab.publish({ t: 'reload' });
      return true;
    }
    if (this.#through >= nextSeq) {
      // The log has numbers that this store never gave out: it is an older copy. What is appended next would clash.
      await this.#rotate(bufferId, nextSeq - 1, 'the log has more of this buffer than the buffer itself: the store is an older copy');
      return true;
    }
    return false;
  }

  async #reject(bufferId, batch, refusal) {
    const { seq, problem } = refusal;
    this.#refusal = null;
    if (problem.code === 'PERMISSION_DENIED') await this.#host.login.offerLead(this.#signal);
    const { landedThrough, head } = await this.#host.connection.request('GET', '/v1/origin', { parameters: { bufferId, clientId: this.#host.clientId } });
    if (this.#signal.aborted) return;
    if (landedThrough >= seq) {
      // It had landed before it was refused, and the answer was lost.
      await this.#acknowledge(bufferId, unitAt(batch, seq).at(-1).seq, [], head);
      return;
    }
    await rejectRefused(this.#host, batch, refusal, this.#signal);
  }

  /** Everything of the buffer up to that number has landed. */
  async #acknowledge(bufferId, through, positions, head) {
    if (!(await this.#host.store.landed(bufferId, through, positions, head, this.#acknowledged))) this.#host.reporter.reportFull('sent events');
    this.#acknowledged = { bufferId, through };
    this.#host.tab.publish({ t: 'landed', bufferId, through, positions, head });
  }

  async #rotate(bufferId, landedThrough, why) {
    const rotated = await this.#host.store.rotate({ bufferId, landedThrough, logIdentity: this.#host.connection.logIdentity, forgetStates: false });
    this.#refusal = null;
    this.#through = 0;
    this.#host.tab.publish({ t: 'reload' });
    if (rotated === null) return;
    this.#host.reporter.report(new VarveError('BUFFER_REPLACED', why + this.#moved(rotated)));
    this.#reportLost(rotated.lost);
  }

  async #push(bufferId, run) {
    // What the log has already goes alone: if it is another copy's, nothing behind it has landed.
    const batch = run[0].seq <= this.#through ? run.filter((entry) => entry.seq <= this.#through) : run;
    const sent = await this.#host.store.sending(bufferId, batch.at(-1).seq);
    if (sent === null) return; // another tab has replaced the buffer
    const { clientId, connection: { logIdentity } } = this.#host;
    const events = batch.map(({ seq, state, body }) =>
      state !== 'pending' ? `{"clientSeq":${seq},"void":true}` : `{"clientSeq":${seq},${body.slice(1)}`,
    );
    const undecided = firstUndecidedIntent(this.#host, batch);
    const envelope = JSON.stringify({ logIdentity, clientId, bufferId });
    try {
      const body = `${envelope.slice(0, -1)},"events":[${events.join(',')}]}`;
      const reply = await this.#host.sent.keep(batch, this.#pace.send(utf8Length(body), (timeoutMs) => this.#host.connection.request('POST', '/v1/push', { body, timeoutMs })));
      if (reply.uncomparedThrough > sent) {
        await this.#rotate(bufferId, Math.max(sent, batch[0].seq - 1), `the log had number ${reply.uncomparedThrough} of this buffer before it was sent: the store was copied, or restored from a backup`);
      } else await this.#landed(bufferId, reply, batch);
    } catch (error) {
      if (isPrematureDenial(error, batch, undecided)) {
        const before = batch.slice(0, batch.indexOf(unitAt(batch, error.clientSeq)[0]));
        if (before.length > 0) return this.#push(bufferId, before);
        throw new VarveError('UNAVAILABLE', `a unit waits for the verdict on an earlier intent: ${error.detail}`, { retryAfterMs: 1000 });
      }
      if (!(await this.#settle(bufferId, batch, error))) throw error;
    }
  }

  async #landed(bufferId, { logIdentity, landedThrough, positions, head }, batch) {
    if (logIdentity !== this.#host.connection.logIdentity) {
      this.#checked = false;
      return;
    }
    this.#through = landedThrough;
    this.#limit = Math.min(LIMITS.batchEvents, this.#limit * 2);
    const pairs = (positions ?? []).map(({ clientSeq, position }) => [clientSeq, position]);
    const last = batch[batch.length - 1].seq;
    await this.#host.verdicts.landed(batch, pairs);
    // Beyond the run, the log may have a copy's events under numbers that are given out here only now.
    await this.#acknowledge(bufferId, Math.min(landedThrough, last), pairs, head);
    if (landedThrough < last) throw new VarveError('NETWORK', `the gateway took the run up to ${last} and says that ${landedThrough} has landed`);
  }

  /** Does what a refusal asks for. Returns false when all there is to do is to try again later. */
  async #settle(bufferId, batch, error) {
    const first = batch[0].seq;
    if (error.code === 'SEQUENCE_GAP' && Number.isSafeInteger(error.expectedSeq)) {
      await this.#closeGap(bufferId, first, error.expectedSeq);
      return true;
    }
    if (error.code === 'LOG_IDENTITY_MISMATCH') {
      this.#checked = false;
      return false;
    }
    if (error.status < 400 || error.status >= 500) return false;
    if (batch.some((entry) => entry.seq === error.clientSeq)) {
      if (error.code === 'ORIGIN_DIVERGED') return this.#diverged(bufferId, batch);
      const entry = batch.find(({ seq }) => seq === error.clientSeq);
      this.#refusal = { bufferId, seq: unitAt(batch, error.clientSeq)[0].seq, entry, problem: plainError(error), others: error.others };
      return true;
    }
    if (!REFUSED_RUN.has(error.code) || NOT_OF_AN_EVENT.has(error.field)) return false;
    if (error.code === 'ORIGIN_DIVERGED') return this.#diverged(bufferId, batch);
    if (unitsOf(batch).length > 1) this.#limit = Math.floor(batch.length / 2);
    else await this.#reject(bufferId, batch, { seq: first, problem: plainError(error) });
    return true;
  }

  /** Some number of the run was used for another event: those before it are the same and have landed. */
  async #diverged(bufferId, batch) {
    if (unitsOf(batch).length > 1) {
      this.#limit = Math.floor(batch.length / 2);
      return true;
    }
    await this.#rotate(bufferId, batch[0].seq - 1, `number ${batch[0].seq} of this buffer was used for another event: the store was copied, or restored from a backup`);
    return true;
  }

  async #closeGap(bufferId, first, expected) {
    if (expected > first) {
      // The log has them, whatever this store knows.
      const { head } = await this.#host.connection.request('GET', '/v1/origin', { parameters: { bufferId, clientId: this.#host.clientId } });
      await this.#acknowledge(bufferId, expected - 1, [], head);
    } else if (await this.#host.store.unland(bufferId, expected)) {
      this.#acknowledged = null;
      this.#host.tab.publish({ t: 'reload', unlanded: true });
    } else {
      await this.#rotate(bufferId, expected - 1, `the log expects number ${expected} of this buffer, and the buffer holds only newer ones`);
    }
  }
}

export { PushLoop };
