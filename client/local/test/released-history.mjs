// Writes a history with a released library, and resumes it with the current one. Runs in Node.js and in browsers.
import { connect, until } from './released-client.mjs';

const KEEP = { keep: [{ prefix: 'shop/', history: true }] };
const CACHED = ['shop/tea', 'shop/erased', 'shop/own'];
const SOURCES = [...CACHED, 'shop/unviewed', 'shop/new'];

/** Opens a cached sum of each source. `folded` collects the data that the reducer is called with. */
async function openSums(varve, sources) {
  const folded = new Set();
  // A cached state shows only for the text of its reducer, so this line must never change.
  const reduce = (sum, { data }) => folded.add(data) && sum + data;
  const sums = sources.map((source) => varve.source(source, { reduce, initial: 0, cacheAs: 'sum' }));
  await Promise.all(sums.map(({ ready }) => ready));
  return { folded, sums };
}

/** Adds views of a reducer that the release has never run, which therefore need the whole history. */
async function openViews(varve) {
  const { folded, sums } = await openSums(varve, SOURCES);
  const lists = SOURCES.map((source) => varve.source(source, { reduce: (list, { data }) => [...list, data], initial: [] }));
  await Promise.all(lists.map(({ ready }) => ready));
  return { folded, sums, lists };
}

const stateOf = ({ folded, sums, lists }) => ({
  lines: SOURCES.map((source, i) => `${source} ${sums[i].state} = ${lists[i].state.join('+')}`),
  synced: [...sums, ...lists].every(({ synced }) => synced),
  folded: [...folded].sort((a, b) => a - b),
});

async function offlineState(environment) {
  const varve = await connect(environment, { up: false }, KEEP);
  const views = await openViews(varve);
  await until('the sums to be confirmed', () => views.sums.every(({ confirmed }) => confirmed));
  const state = stateOf(views);
  await varve.close();
  return state;
}

/** Leaves a history with a sent and an unsent event, and the cached states of some of its sources. */
export async function writeHistory(environment) {
  const own = (varve, data) => varve.append([{ source: 'shop/own', type: 'Added', data }]);
  const online = await connect(environment, { up: true }, KEEP);
  await own(online, 10);
  await online.drained();
  const view = online.source('shop/own', { reduce: (_, { position }) => position, initial: 0 });
  await until('the history to have the sent event', () => view.caughtUp && view.state > 0);
  await online.close();

  const offline = await connect(environment, { up: false }, KEEP);
  await openSums(offline, CACHED);
  await own(offline, 20);
  await offline.close();
  return null;
}

/** Resolves with the states offline, after everything has synced, and offline again. */
export async function resumeHistory(environment) {
  const offline = await offlineState(environment);
  const varve = await connect(environment, { up: true }, KEEP);
  let online;
  try {
    const views = await openViews(varve);
    await varve.drained();
    await until('the views to catch up', () => [...views.sums, ...views.lists].every(({ caughtUp }) => caughtUp));
    online = stateOf(views).lines;
  } finally {
    await varve.close();
  }
  return { offline, online, restarted: (await offlineState(environment)).lines };
}
