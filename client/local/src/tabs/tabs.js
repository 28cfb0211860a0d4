import { CHANNEL_VERSION } from '../limits.js';

/** One process, one instance: it leads, and nobody listens. */
class Alone {
  id = 'only';

  post() {}

  lead(work, signal) {
    return work(signal);
  }

  takeOver() {}

  onGone() {}

  close() {}
}

/** The tabs of one browser that use one store: a channel among them, and a lock that says which one syncs. */
class Tabs {
  #name;
  #channel;
  #closing = new AbortController();
  #turn = new AbortController(); // to wait for the lead, and to have it
  #watched = new Set(); // tabs whose end is waited for
  #takesOver = false;

  constructor(name, id, onMessage) {
    this.#name = name;
    this.id = id;
    this.#channel = new BroadcastChannel(`${name}:${CHANNEL_VERSION}`);
    this.#channel.onmessage = ({ data }) => onMessage(data);
    // Held while this tab lives: whoever gets it knows that the tab is gone.
    this.#hold(`tab:${id}`, () => new Promise((resolve) => this.#closing.signal.addEventListener('abort', resolve, { once: true })));
  }

  post(message) {
    if (!this.#closing.signal.aborted) this.#channel.postMessage(message);
  }

  /**
   * Runs `work` whenever this tab leads, until `signal` is aborted. The signal that `work` is given is aborted when another
   * tab has taken over, which this one learns when it runs again.
   */
  async lead(work, signal) {
    while (!signal.aborted) {
      const turn = (this.#turn = new AbortController());
      const end = () => turn.abort();
      signal.addEventListener('abort', end);
      const ended = new Promise((resolve) => turn.signal.addEventListener('abort', resolve, { once: true }));
      let working;
      try {
        await this.#lock(this.#name, this.#takesOver ? { steal: true } : { signal: turn.signal }, () => {
          this.#takesOver = false;
          working = work(turn.signal);
          return Promise.race([working, ended]); // a tab that is put aside gives it up at once
        });
      } finally {
        signal.removeEventListener('abort', end);
        end();
        await working;
      }
    }
  }

  /** Leads now: the tab that did stands still. */
  takeOver() {
    this.#takesOver = true;
    this.#turn.abort();
  }

  /** Calls back once that tab is gone. */
  onGone(tab, gone) {
    if (this.#watched.has(tab)) return;
    this.#watched.add(tab);
    this.#hold(`tab:${tab}`, async () => {
      this.#watched.delete(tab);
      gone();
    });
  }

  #hold(what, work) {
    return this.#lock(`${this.#name}:${what}`, { signal: this.#closing.signal }, work);
  }

  async #lock(name, options, work) {
    try {
      await navigator.locks.request(name, options, work);
    } catch (error) {
      if (error?.name !== 'AbortError') throw error; // ended, or taken over
    }
  }

  close() {
    this.#closing.abort();
    this.#channel.close();
  }
}

export { Alone, Tabs };
