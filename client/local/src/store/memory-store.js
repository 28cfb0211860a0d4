// @ts-check
import { getOrCreate, partitionPoint } from '../collections.js';
import { TaskQueue } from '../task-queue.js';
import { Store } from './store.js';
/** @import { StoreBackend } from '../varve-local.js' */

/** @typedef {[kind: 'set', table: string, key: string, value?: unknown]} Write without a value, it deletes the key */

class MemoryTable {
  /** @type {Map<string, unknown>} */
  records = new Map();
  /** @type {string[] | undefined} sorted at the first scan, so that replaying a journal is linear */
  #keys;

  /** @type {(key: string, value: unknown) => void} */
  set(key, value) {
    const { size } = this.records;
    if (value === undefined) this.records.delete(key);
    else this.records.set(key, value);
    if (this.#keys === undefined || size === this.records.size) return;
    const index = partitionPoint(this.#keys, (other) => other < key);
    if (value === undefined) this.#keys.splice(index, 1);
    else this.#keys.splice(index, 0, key);
  }

  /** @type {(prefix: string, after: string | undefined, limit: number) => [string, unknown][]} */
  scan(prefix, after, limit) {
    this.#keys ??= [...this.records.keys()].sort();
    const first = partitionPoint(this.#keys, (key) => (after === undefined ? key < prefix : key <= after));
    const end = partitionPoint(this.#keys, (key) => key < prefix || key.startsWith(prefix));
    return this.#keys.slice(first, Math.min(end, first + limit)).map((key) => [key, this.records.get(key)]);
  }
}

/** Tables in memory. Transactions run one at a time, and are undone if they fail. */
class MemoryBackend {
  /** @type {Map<string, MemoryTable>} */
  tables = new Map();
  queue = new TaskQueue();
  /** @type {(writes: Write[]) => Promise<void>} makes a transaction durable */
  commit = async () => {};

  /** @param {string} name */
  table(name) {
    return getOrCreate(this.tables, name, () => new MemoryTable());
  }

  /** @type {StoreBackend['transaction']} */
  transaction(_mode, work) {
    /** @type {[Write[], Write[]]} */
    const [writes, undo] = [[], []];
    /** @type {(table: string, key: string, value?: unknown) => void} */
    const set = (table, key, value) => {
      undo.push(['set', table, key, this.table(table).records.get(key)]);
      writes.push(value === undefined ? ['set', table, key] : ['set', table, key, value]);
      this.table(table).set(key, value);
    };
    return this.queue.run(async () => {
      try {
        const result = await work({
          get: async (table, key) => this.table(table).records.get(key),
          scan: async (table, ...range) => this.table(table).scan(...range),
          put: set,
          delete: set,
          clear: (table) =>
            this.table(table)
              .scan('', undefined, Infinity)
              .reverse()
              .forEach(([key]) => set(table, key)),
        });
        if (writes.length > 0) await this.commit(writes);
        return result;
      } catch (error) {
        for (const [, table, key, value] of undo.reverse()) this.table(table).set(key, value);
        throw error;
      }
    });
  }

  async close() {}
}

export function memoryStore() {
  /** @type {Map<string, MemoryBackend>} */
  const databases = new Map();
  return new Store((name) => getOrCreate(databases, name, () => new MemoryBackend()), { holdsOnlyJson: false });
}

export { MemoryBackend };
