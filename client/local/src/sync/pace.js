// @ts-check

const FIRST_PUSH_BYTES = 128 * 1024;
const LEAST_PUSH_BYTES = 2 * 1024;

/** A link that is slower than 4 kbit/s counts as none. */
const MOST_MS_A_BYTE = 2;

/**
 * Whether a smaller request may fare better: this one was cut, or took too long for somebody.
 *
 * @param {{code?: string, status?: number}} error
 */
function mayBeTooLarge({ code, status = 0 }) {
  return code === 'NETWORK' || [408, 502, 504].includes(status);
}

/**
 * How much is pushed at once, and how long it may take. `fetch` does not tell how far an upload has come. So pushes
 * shrink until they are answered in time, and one that cannot shrink is given longer each time.
 */
class Pace {
  #timeoutMs;
  #patienceMs;
  #mostBytes;

  /** The most bytes of the next push, unless one event is larger. */
  bytes = FIRST_PUSH_BYTES;

  /**
   * @param {number} timeoutMs for the answer to a request of no size
   * @param {number} mostBytes of a push
   */
  constructor(timeoutMs, mostBytes) {
    this.#timeoutMs = this.#patienceMs = timeoutMs;
    this.#mostBytes = mostBytes;
  }

  /**
   * Sends a push of that size, and learns from how it goes.
   *
   * @template T
   * @param {number} size in bytes
   * @param {(timeoutMs: number) => Promise<T>} send
   */
  async send(size, send) {
    const timeoutMs = Math.min(this.#patienceMs, this.#timeoutMs + size * MOST_MS_A_BYTE);
    const start = performance.now();
    try {
      const answer = await send(timeoutMs);
      this.#answered(size, performance.now() - start);
      return answer;
    } catch (error) {
      if (mayBeTooLarge(/** @type {{code?: string, status?: number}} */ (error))) {
        // Timers are a little early at times.
        if (performance.now() - start >= 0.9 * timeoutMs) this.#patienceMs = 2 * timeoutMs;
        this.bytes = Math.max(LEAST_PUSH_BYTES, Math.min(this.bytes, size / 4));
      } else if (/** @type {{clientSeq?: number}} */ (error).clientSeq !== undefined) {
        // The gateway has read it, and refused one of its events.
        this.#answered(size, performance.now() - start);
      }
      throw error;
    }
  }

  /**
   * @param {number} size
   * @param {number} ms
   */
  #answered(size, ms) {
    if (ms > this.#timeoutMs / 2) {
      this.bytes = Math.max(LEAST_PUSH_BYTES, Math.min(this.bytes, size) / 2);
    } else if (ms < this.#timeoutMs / 8 && size > this.bytes / 2) {
      this.bytes = Math.min(this.#mostBytes, this.bytes * 2);
      this.#patienceMs = this.#timeoutMs;
    }
  }
}

export { Pace, mayBeTooLarge };
