/**
 * varve-local: a durable buffer of events in the browser (or Node.js), one sync loop that drains it to a Varve gateway, and merged
 * states of event sources that also show what was not sent yet.
 *
 * One ES module without dependencies, which the build makes of the modules in src. The types and what they promise are in
 * varve-local.d.ts; the users' guide is docs/local-first.md.
 */

export { VarveError } from './errors.js';
export { dataJson } from './events/json.js';
export { eventList } from './events/reducer.js';
export { SseParser } from './sync/sse-parser.js';
export { ClientKeys } from './login/identity.js';
export { readablePrefixes } from './sync/grants.js';
export { customStore } from './store/store.js';
export { memoryStore } from './store/memory-store.js';
export { fileStore } from './store/file-store.js';
export { sqliteStore } from './store/sqlite-store.js';
export { indexedDbStore } from './store/indexed-db-store.js';
export { openVarve } from './open.js';
