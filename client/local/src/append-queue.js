import { asVarveError } from './errors.js';
import { LIMITS } from './limits.js';

/** Appends that are not in the store yet. Stores them in order, several in one transaction. */
class AppendQueue {
  #host;
  #onStored;
  #queue = [];
  storing = null; // while appends are being stored: a promise of the end of that
  error = null; // why the last ones could not be stored

  constructor(host, onStored) {
    this.#host = host;
    this.#onStored = onStored;
  }

  get length() {
    return this.#queue.length;
  }

  /** Resolves once the event and its number are durable. The body is its JSON, or a promise of that. */
  add(source, body, intent) {
    if (typeof body !== 'string') body.catch(() => {}); // #read reports it
    return new Promise((resolve, reject) => {
      this.#queue.push({ source, body, intent, resolve, reject });
      this.storing ??= this.#store();
    });
  }

  async #store() {
    await null; // so that what is appended in the same turn goes together
    while (this.#queue.length > 0) {
      const taken = this.#queue.splice(0, LIMITS.appendTogether);
      const items = taken.some(({ body }) => typeof body !== 'string') ? await this.#read(taken) : taken;
      if (items.length === 0) continue;
      const gateways = this.#host.places.mark;
      try {
        if (this.#host.users?.followsToken) await this.#host.users.confirm();
        const entries = await this.#host.store.append(items.map(({ source, body, intent }) => ({ source, body, ...(gateways && { gateways }), ...(intent && { intent }) })));
        this.error = null;
        this.#onStored(entries);
        const saved = Promise.resolve();
        items.forEach(({ resolve }, i) => resolve({ clientSeq: entries[i].seq, saved }));
      } catch (cause) {
        const error = asVarveError(cause, 'STORE_FAILED', 'the event could not be stored');
        this.error = error;
        for (const { reject } of items) reject(error);
        if (error.code !== 'OTHER_USER') this.#host.tell(error);
      }
      this.#host.statusChanged();
    }
    this.storing = null;
  }

  /** Waits for bodies that are promises, and rejects the appends whose body cannot be read. */
  async #read(items) {
    const read = [];
    for (const item of items) {
      try {
        read.push({ ...item, body: await item.body });
      } catch (error) {
        item.reject(error);
      }
    }
    return read;
  }
}

export { AppendQueue };
