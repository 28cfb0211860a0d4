// Lets clients in one Node.js process act as a browser's tabs: Web Locks in memory, and connections to one store.
import { randomUUID } from 'node:crypto';

/** By name, the holder and then those who wait. */
const queues = new Map();

const request = (name, { steal, signal }, work) => new Promise((resolve, reject) => {
  const queue = queues.get(name) ?? [];
  queues.set(name, queue);
  const self = {
    abort() {
      queue.splice(queue.indexOf(self), 1);
      reject(new globalThis.DOMException('', 'AbortError'));
    },
    grant: () => Promise.resolve().then(work).then(resolve, reject).then(() => {
      if (queue[0] !== self) return;
      queue.shift();
      queue[0]?.grant();
    }),
  };
  if (steal) queue[0]?.abort();
  queue.splice(steal ? 0 : queue.length, 0, self);
  signal?.addEventListener('abort', () => queue.indexOf(self) > 0 && self.abort());
  if (queue[0] === self) self.grant();
});

Object.defineProperty(globalThis, 'navigator', { value: { locks: { request } } });

/** Returns a function that gives the options of one more tab on a memory store. */
export function browserOf(store) {
  const name = randomUUID();
  return () => ({ name, store: Object.assign(store.anew(), { shared: true }) });
}
