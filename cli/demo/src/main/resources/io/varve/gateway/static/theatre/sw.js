// @ts-check
// Keeps the page's files, so that it opens without a network. With one, the gateway's files come first.
const FILES = ['', 'theatre.css', 'theatre.js', 'hall.js', 'wishes.js', 'icon.svg'].map((name) => `/theatre/${name}`).concat('/varve-local.js');
const CACHE = 'varve-theatre';
const PATIENCE_MS = 3000;

/** @param {string} path */
async function freshOrKept(path) {
  const cache = await globalThis.caches.open(CACHE);
  const kept = await cache.match(path, { ignoreVary: true });
  try {
    const fresh = await fetch(path, kept && { signal: globalThis.AbortSignal.timeout(PATIENCE_MS) });
    if (!fresh.ok) return kept ?? fresh;
    await cache.put(path, fresh.clone());
    return fresh;
  } catch (error) {
    if (kept === undefined) throw error;
    return kept;
  }
}

globalThis.addEventListener('install', (/** @type {any} */ event) => event.waitUntil(Promise.all(FILES.map(freshOrKept))));

globalThis.addEventListener('fetch', (/** @type {any} */ event) => {
  const { pathname } = new URL(event.request.url);
  if (FILES.includes(pathname)) event.respondWith(freshOrKept(pathname));
});
