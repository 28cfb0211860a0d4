// @ts-check
/** @import { Store } from '../store/store.js' */

/** @typedef {[position: number, time: number]} Sample at that time, the cluster had no event after that position */

const SAMPLE_INTERVAL_MS = 60_000;
const MAX_SAMPLES = 512;
const TIMES_KEY = '\0times';

/** When the log had which head. That dates every part of the replica by its position, without a write for each. */
class SyncTimes {
  #deps;
  /** @type {Sample[]} oldest first */
  #samples = [];
  /** @type {any} */
  #saveTimer;
  /** Short at first, because a page may be left without a chance to write. */
  #saveDelayMs = 1_000;

  /** @param {{store: Store, log: {logIdentity: string | null}}} deps */
  constructor(deps) {
    this.#deps = deps;
  }

  /**
   * The latest time at which a state with this position is known to have been current.
   * @param {number} position
   */
  of(position) {
    return (
      this.#samples.reduce((latest, [head, time]) => (head <= position && time > latest ? time : latest), 0) ||
      undefined
    );
  }

  /** @type {(position: number, time: number) => void} */
  reached(position, time) {
    const samples = this.#samples;
    const [beforeLast, last] = [samples.at(-2), samples.at(-1)];
    if (last && last[0] <= position && last[1] >= time) return;
    const isDense = beforeLast && time - beforeLast[1] < SAMPLE_INTERVAL_MS;
    if (last && (last[0] === position || (last[0] < position && isDense))) samples.pop();
    this.#set([...samples, [position, time]]);
    this.#saveTimer ??= setTimeout(() => this.save(), this.#saveDelayMs);
    this.#saveTimer.unref?.();
  }

  /**
   * Keeps ever fewer of the old ones.
   * @param {Sample[]} samples
   */
  #set(samples) {
    this.#samples =
      samples.length > MAX_SAMPLES ? samples.filter((_, i) => i % 2 === 0 || i > MAX_SAMPLES / 2) : samples;
  }

  /** The log has been replaced. */
  clear() {
    this.#samples = [];
  }

  async load() {
    const stored = await this.#deps.store.transaction('read', (tx) => tx.get('reducerData', TIMES_KEY)).catch(() => {});
    this.#merge(stored);
  }

  /** @param {Sample[]} stored by this tab or another */
  #merge(stored = []) {
    const byTime = new Map([...stored, ...this.#samples].map((sample) => [sample[1], sample]));
    this.#set([...byTime.values()].sort((a, b) => a[1] - b[1]));
  }

  /** A failure only makes the times older. */
  async save() {
    if (this.#saveTimer === undefined) return;
    clearTimeout(this.#saveTimer);
    this.#saveTimer = undefined;
    this.#saveDelayMs = SAMPLE_INTERVAL_MS;
    const { store, log } = this.#deps;
    await store.replica
      .inLog(log.logIdentity, async (tx) => {
        this.#merge(await tx.get('reducerData', TIMES_KEY));
        tx.put('reducerData', TIMES_KEY, [...this.#samples]);
      })
      .catch(() => {});
  }
}

export { SyncTimes };
