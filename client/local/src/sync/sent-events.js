// @ts-check
import { VarveError } from '../errors.js';
import { parseEvents } from '../events/numbers.js';
import { LIMITS } from '../limits.js';
import { Wakeup } from '../waiting.js';

/**
 * What this tab has just pushed, so that the stream can leave those payloads out. A payload is put back only where the
 * push's answer has named that position: a copy of the store may have used the number for another event.
 */
class SentEvents {
  #clientId;
  /** @type {string | null} */
  #bufferId = null;
  #from = 1; // this tab has, or will have, the payloads from this number on
  #highest = 0; // that was pushed here
  #isPushing = false;
  #answered = new Wakeup();
  /** @type {Map<number, {body: string, position: number | undefined}>} by number, in order */
  #landed = new Map();
  #characters = 0;
  #isOff = false;

  /** @param {string} clientId */
  constructor(clientId) {
    this.#clientId = clientId;
  }

  /** What a stream is asked to leave out. */
  get parameters() {
    return this.#isOff || this.#bufferId === null
      ? {}
      : { ownClient: this.#clientId, ownBuffer: this.#bufferId, ownFrom: this.#from };
  }

  /**
   * @param {string} bufferId
   * @param {number} from its first number that has not landed
   */
  use(bufferId, from) {
    if (bufferId === this.#bufferId) return;
    this.forgetThrough(Infinity);
    [this.#bufferId, this.#from, this.#highest] = [bufferId, from, 0];
  }

  /** @param {number} number */
  forgetThrough(number) {
    for (const [seq, { body }] of this.#landed) {
      if (seq > number) break;
      this.#landed.delete(seq);
      this.#characters -= body.length;
    }
    this.#from = Math.max(this.#from, number + 1);
  }

  /**
   * Keeps the events of a push once it is answered.
   * @template {{positions?: {clientSeq: number, position: number}[], uncomparedThrough?: number}} Reply
   * @param {{bufferId: string, seq: number, body: string}[]} entries
   * @param {Promise<Reply>} pushing
   */
  async keep(entries, pushing) {
    const last = entries[entries.length - 1];
    if (last.bufferId !== this.#bufferId) return pushing;
    this.#highest = Math.max(this.#highest, last.seq);
    this.#isPushing = true;
    try {
      const reply = await pushing;
      const positions = new Map(reply.positions?.map(({ clientSeq, position }) => [clientSeq, position]));
      for (const { bufferId, seq, body } of entries) {
        if (bufferId !== this.#bufferId || seq < this.#from || this.#landed.has(seq)) continue;
        this.#landed.set(seq, { body, position: positions.get(seq) });
        this.#characters += body.length;
      }
      for (const seq of this.#landed.keys()) if (this.#characters > LIMITS.sentCharacters) this.forgetThrough(seq);
      return reply;
    } finally {
      this.#isPushing = false;
      this.#answered.raise();
    }
  }

  /**
   * Puts the payloads back into events of the stream. Fails with RESTART if one is not here: the next stream brings it whole.
   * @param {any[]} events those with `omitted` lack theirs
   * @param {AbortSignal} signal
   */
  async complete(events, signal) {
    const lacking = events.filter((event) => event.omitted !== undefined);
    if (lacking.length === 0) return;
    const newest = lacking[lacking.length - 1].clientSeq;
    // The stream may be faster than the push's answer.
    const end = Date.now() + LIMITS.pushAnswerMs;
    while (
      this.#isPushing &&
      newest <= this.#highest &&
      newest >= this.#from &&
      !this.#landed.has(newest) &&
      Date.now() < end &&
      !signal.aborted
    ) {
      await this.#answered.wait(signal, end - Date.now());
    }
    const isWhole = lacking.every((event) => this.#putBack(event));
    if (lacking[0].bufferId === this.#bufferId) this.forgetThrough(isWhole ? newest : Math.max(newest, this.#highest));
    if (!isWhole) throw new VarveError('RESTART', 'the stream has left out a payload that this tab does not have');
  }

  /** @param {any} event */
  #putBack(event) {
    const sent = this.#landed.get(event.clientSeq);
    if (event.bufferId !== this.#bufferId || sent === undefined || sent.position !== event.position) return false;
    const { [event.omitted]: payload, exactNumbers = [] } = parseEvents(sent.body);
    // The log shows bytes as JSON, or the reverse: this application would make every stream start anew.
    this.#isOff ||= payload === undefined;
    const exact = exactNumbers.filter((/** @type {string[][]} */ [path]) => path[0] === 'data');
    if (exact.length > 0) event.exactNumbers = [...exact, ...(event.exactNumbers ?? [])];
    event[event.omitted] = payload;
    delete event.omitted;
    return payload !== undefined;
  }
}

export { SentEvents };
