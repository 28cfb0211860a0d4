// @ts-check

const USE_POLL_MS = 50;
const USE_TIMEOUT_MS = 3_000;

/**
 * Shows other tabs, with a shared Web Lock, that this page uses a database. The lock is released on `pagehide`, since it
 * would keep the page out of the back/forward cache.
 * @type {(database: string, closed: AbortSignal) => void}
 */
const markInUse = (database, closed) => {
  let release = () => {};
  const acquire = () => {
    const released = new Promise((resolve) => (release = () => resolve(undefined)));
    // This fails in a page that is unloading or has no storage, which cannot open the database either.
    globalThis.navigator?.locks?.request(`${database}:in-use`, { mode: 'shared' }, () => released).catch(() => {});
  };
  acquire();
  closed.addEventListener('abort', () => release());
  globalThis.addEventListener?.('pagehide', () => release(), { signal: closed });
  globalThis.addEventListener?.('pageshow', ({ persisted }) => persisted && acquire(), { signal: closed });
};

/**
 * Whether all pages stop using a database before the timeout.
 * @param {string} database
 */
const becomesUnused = async (database) => {
  for (const deadline = performance.now() + USE_TIMEOUT_MS; performance.now() < deadline;) {
    const locks = await globalThis.navigator?.locks?.query();
    if (!locks?.held?.some(({ name }) => name === `${database}:in-use`)) return true;
    await new Promise((resolve) => setTimeout(resolve, USE_POLL_MS));
  }
  return false;
};

export { becomesUnused, markInUse };
