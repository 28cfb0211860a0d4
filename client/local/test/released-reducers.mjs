// Resumes the samples whose `keep` had the two reducers below, over two shares, with a sent and an unsent event. Only one
// source has had a view. Runs in Node.js and in browsers.
import { connect, until } from './released-client.mjs';

const SUM = { reduce: (sum, { data }) => sum + data, initial: 0, cacheAs: 'sum' };
const AMOUNTS = { reduce: (amounts, { data }) => [...amounts, data], initial: [], cacheAs: 'amounts' };
const KEEP = { keep: [{ prefix: 'p/', history: true }] };
const SOURCES = ['p/1/viewed', 'p/1/unviewed', 'p/1/erased', 'p/1/own', 'p/1/new', 'p/2/withdrawn'];

async function openViews(varve) {
  const views = SOURCES.map((source) => [varve.source(source, SUM), varve.source(source, AMOUNTS)]);
  await Promise.all(views.flat().map(({ ready }) => ready));
  return views;
}

/** Each source as `SOURCE SUM = AMOUNTS`. */
const linesOf = (views) => views.map(([sum, amounts], i) => `${SOURCES[i]} ${sum.state} = ${amounts.state.join('+')}`);

async function offlineLines(environment) {
  const varve = await connect(environment, { up: false }, KEEP);
  const lines = linesOf(await openViews(varve));
  await varve.close();
  return lines;
}

const synced = (varve) => until('the kept reducers to sync', () => varve.status.state === 'online' && varve.status.pending === 0);

/** Resolves with the states offline, after everything has synced, and offline again. */
export async function resumeReducers(environment) {
  const offline = await offlineLines(environment);
  const varve = await connect(environment, { up: true }, KEEP);
  let online;
  try {
    const views = await openViews(varve);
    await synced(varve);
    await until('the withdrawal', () => views.at(-1).every(({ state }) => state === 0 || state.length === 0));
    await until('the views to catch up', () => views.slice(0, -1).flat().every(({ caughtUp }) => caughtUp));
    online = linesOf(views);
  } finally {
    await varve.close();
  }
  return { offline, online, restarted: await offlineLines(environment) };
}
