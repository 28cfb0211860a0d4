// Writes a replica and units with a released library, and resumes them with the current one. Runs in Node.js and in browsers.
import { connect, until } from './released-client.mjs';

const KEEP = { keep: ['p/'] };

/** Opens the views. `folded` collects the data that the reducer is called with. */
async function openViews(varve) {
  const folded = [];
  const reduce = (sum, { data }) => {
    folded.push(data);
    return sum + data;
  };
  const views = { list: varve.list('p/'), sum: varve.source('counter', { reduce, initial: 0, cacheAs: 'sum' }), grants: varve.grants() };
  await Promise.all(Object.values(views).map(({ ready }) => ready));
  return { varve, folded, ...views };
}

function stateOf({ varve, folded, list, sum, grants }) {
  const line = ({ source, key, data, pending, rejected }) => `${source} ${key}=${data}${rejected ? ' rejected' : pending ? ' pending' : ''}`;
  return {
    rows: [...list.state.values()].flatMap((keys) => [...keys.values()].map(line)).sort(),
    sum: sum.state,
    folded,
    shares: grants.state.shares.map(({ prefix }) => prefix),
    rejected: varve.rejected().map(({ clientSeq }) => clientSeq),
  };
}

async function offlineState(environment) {
  const client = await openViews(await connect(environment, { up: false }, KEEP));
  const state = stateOf(client);
  await client.varve.close();
  return state;
}

const synced = (client) => until('the replica to sync', () => client.varve.status.pending === 0
  && client.list.caughtUp && client.sum.caughtUp && !stateOf(client).rows.some((row) => row.endsWith(' pending')));

/** Leaves a replica of two shared projects, a reducer's state, and units in every stage of delivery. */
export async function writeReplica(environment) {
  const network = { up: true, failsAfterPush: false };
  const client = await openViews(await connect(environment, network, KEEP));
  const unit = (key, second) => client.varve.append([{ source: 'p/1/x', type: 'Set', key, data: 1 }, { source: 'p/1/y', type: 'Set', key, data: second }]);
  await unit('invalid', 'bad');
  await unit('sent', 2);
  await synced(client);
  network.failsAfterPush = true;
  await unit('unacknowledged', 2);
  await until('the lost response', () => !network.up);
  await unit('unsent', 2);
  await unit('unsent-invalid', 'late');
  await client.varve.close();
  return offlineState(environment);
}

/** Resolves with the state offline, and after everything has synced. */
export async function resumeReplica(environment) {
  const offline = await offlineState(environment);
  const client = await openViews(await connect(environment, { up: true }, KEEP));
  try {
    await synced(client);
    await until('the new record and the withdrawal', () => client.list.state.has('p/1/b') && !client.list.state.has('p/2/a'));
    return { offline, online: stateOf(client) };
  } finally {
    await client.varve.close();
  }
}
