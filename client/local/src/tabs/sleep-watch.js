import { LIMITS } from '../limits.js';
import { inNode } from '../runtime.js';

/**
 * Notices that this tab has slept, has lost or regained the network, or goes into or returns from the back/forward cache, and that
 * the leading tab has stopped because it is frozen or shows a dialogue. It calls the tab, which acts.
 */
class SleepWatch {
  #tab;
  #lastBeat = Date.now();
  #asked = null; // when the leading tab was asked for a sign of life, if it gave none yet
  #heard = 0; // when it last gave one, to whichever tab
  #timer;
  #listeners = [];

  constructor(tab) {
    this.#tab = tab;
  }

  start() {
    this.#lastBeat = Date.now();
    this.#timer = setInterval(() => this.#beat(), LIMITS.beatMs);
    this.#timer.unref?.();
    if (inNode() || typeof globalThis.addEventListener !== 'function') return;
    this.#listeners = [
      [globalThis, 'online', () => this.#tab.online()],
      // Otherwise open requests would hang until their time is up.
      [globalThis, 'offline', () => this.#tab.offline()],
      [globalThis, 'pagehide', () => this.#tab.putAside()],
      [globalThis, 'pageshow', ({ persisted }) => persisted && this.#tab.comeBack()],
      [globalThis.document, 'visibilitychange', () => this.#beat()],
      [globalThis.document, 'resume', () => this.#tab.awake()],
    ].filter(([target]) => target !== undefined);
    for (const [target, type, listener] of this.#listeners) target.addEventListener(type, listener);
  }

  stop() {
    clearInterval(this.#timer);
    for (const [target, type, listener] of this.#listeners) target.removeEventListener(type, listener);
  }

  /** The leading tab has given a sign of life. */
  heardLeader() {
    this.#asked = null;
    this.#heard = Date.now();
  }

  /** This tab has woken up: the time before counts neither as its sleep nor as the leader's silence. */
  reset() {
    this.#lastBeat = Date.now();
    this.#asked = null;
  }

  #beat() {
    const now = Date.now();
    const hidden = globalThis.document?.visibilityState === 'hidden';
    const slept = now - this.#lastBeat > (hidden ? LIMITS.hiddenMs : LIMITS.sleptMs);
    this.#lastBeat = now;
    if (this.#tab.isAside()) return;
    if (slept) this.#tab.awake(LIMITS.renewSlowMs);
    else if (this.#tab.leads()) this.#asked = null;
    else if (this.#asked === null) {
      if (now - this.#heard < LIMITS.beatMs) return; // another tab has asked
      this.#asked = now;
      this.#tab.askLeader();
    } else if (now - this.#asked > (hidden ? LIMITS.silentHiddenMs : LIMITS.silentMs)) {
      this.#asked = null;
      this.#tab.takeOver();
    }
  }
}

export { SleepWatch };
