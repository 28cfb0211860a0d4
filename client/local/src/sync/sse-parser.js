import { utf8Decoder } from '../encoding.js';
import { VarveError } from '../errors.js';
import { LIMITS } from '../limits.js';

/**
 * Parses a `text/event-stream` that arrives in pieces, split anywhere: within a line end, within a character.
 * Follows the WHATWG HTML standard, "Parsing an event stream".
 */
export class SseParser {
  #decoder = utf8Decoder();
  #text = '';
  #scanned = 0;
  #skipLineFeed = false;
  #data = [];
  #size = 0;
  #type = '';
  #lastId = '';
  #handlers;

  /** @param handlers `onMessage({type, data, id})`, `onRetry(ms)`, `onComment(text)`; all optional */
  constructor(handlers) {
    this.#handlers = handlers;
  }

  /** Takes the next bytes; calls the handlers for what is complete with them. */
  push(bytes) {
    this.#text += this.#decoder.decode(bytes, { stream: true });
    let start = 0;
    let i = this.#scanned;
    for (; i < this.#text.length; i++) {
      const c = this.#text.charCodeAt(i);
      if (this.#skipLineFeed) {
        this.#skipLineFeed = false;
        if (c === 10) {
          start = i + 1;
          continue;
        }
      }
      if (c === 10 || c === 13) {
        this.#line(this.#text.slice(start, i));
        start = i + 1;
        this.#skipLineFeed = c === 13;
      }
    }
    this.#text = this.#text.slice(start);
    this.#scanned = this.#text.length;
    if (this.#text.length + this.#size > LIMITS.sseBytes) {
      throw new VarveError('STREAM_BROKEN', `a message of the stream is longer than ${LIMITS.sseBytes}`);
    }
  }

  #line(line) {
    if (line === '') return this.#dispatch();
    const colon = line.indexOf(':');
    if (colon === 0) return this.#handlers.onComment?.(line.slice(1));
    const field = colon < 0 ? line : line.slice(0, colon);
    let value = colon < 0 ? '' : line.slice(colon + 1);
    if (value.startsWith(' ')) value = value.slice(1);
    if (field === 'data') {
      this.#data.push(value);
      this.#size += value.length + 1;
    } else if (field === 'event') this.#type = value;
    else if (field === 'id' && !value.includes('\0')) this.#lastId = value;
    else if (field === 'retry' && /^[0-9]+$/.test(value)) this.#handlers.onRetry?.(Number(value));
  }

  #dispatch() {
    const [data, type] = [this.#data, this.#type];
    this.#data = [];
    this.#size = 0;
    this.#type = '';
    if (data.length > 0) {
      this.#handlers.onMessage?.({ type: type === '' ? 'message' : type, data: data.join('\n'), id: this.#lastId });
    }
  }
}
