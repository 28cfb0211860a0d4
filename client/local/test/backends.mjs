import { getOrCreate } from '../src/collections.js';
import { MemoryBackend } from '../src/store/memory-store.js';

/** Returns the `connect` of new, empty storage. */
export function memoryStorage() {
  const databases = new Map();
  return (name) => getOrCreate(databases, name, () => new MemoryBackend());
}
