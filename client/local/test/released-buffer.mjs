// Writes a buffer with a released library, and resumes it with the current one. Runs in Node.js and in browsers.
// The exported functions take { openVarve, store, url, decide }: `decide` has the gateway at `url` decide all intents.
// Those that write also get `meanwhile`, which applies their sample's change to the gateway.
import { connect, until } from './released-client.mjs';
import { resumeFields, writeFields } from './released-fields.mjs';
import { resumeHistory, writeHistory } from './released-history.mjs';
import { resumeReducers } from './released-reducers.mjs';
import { resumeReplica, writeReplica } from './released-replica.mjs';
import { resumeCut, resumeOverwritten, writeCut, writeOverwritten } from './released-restore.mjs';

async function open(environment, network) {
  const varve = await connect(environment, network);
  const source = varve.source('s');
  await source.ready;
  return { varve, source };
}

/** What an application sees, without anything that depends on the clock. */
function stateOf({ varve, source }) {
  return JSON.parse(JSON.stringify({
    clientId: varve.clientId,
    bufferId: varve.bufferId,
    pending: varve.status.pending,
    intents: varve.intents().map(({ id, type, data, state, reason, positions }) => ({ id, type, data, state, reason, positions })),
    keys: Object.fromEntries([...source.state].map(([key, { type, data, pending, intent }]) => [key, { type, data, pending, intent }])),
  }));
}

async function offlineState(environment) {
  const client = await open(environment, { up: false });
  const state = stateOf(client);
  await client.varve.close();
  return state;
}

async function settle({ varve, source }, decide) {
  await varve.drained();
  await decide();
  await Promise.all(varve.intents().map(({ id }) => varve.verdict(id)));
  await until('the events of the log', () => source.caughtUp && [...source.state.values()].every(({ pending }) => !pending));
}

/** Leaves events and intents in every stage of delivery. Resolves with the state that the buffer then shows offline. */
export async function writeBuffer(environment) {
  const network = { up: true, failsAfterPush: false };
  const client = await open(environment, network);
  const append = (key) => client.source.append({ type: 'Noted', key, data: key });
  const intend = (key, more) => client.varve.intend({ type: 'Wished', source: 's', key, data: key, ...more });
  await append('sent-event');
  await intend('accepted');
  await intend('no');
  await settle(client, environment.decide);
  await intend('undecided');
  await client.varve.drained();
  network.failsAfterPush = true;
  const { id } = await intend('unacknowledged');
  await until('the lost response', () => !network.up);
  await append('unsent-event');
  await intend('unsent', { buildsOn: id });
  await client.varve.close();
  return offlineState(environment);
}

/** Resolves with the buffer's state offline, and after everything was sent and decided. */
export async function resumeBuffer(environment) {
  const offline = await offlineState(environment);
  const client = await open(environment, { up: true });
  try {
    await settle(client, environment.decide);
    return { offline, online: stateOf(client) };
  } finally {
    await client.varve.close();
  }
}

async function openLists(environment, network) {
  const { varve } = await open(environment, network);
  const lists = { jobs: varve.list('job/'), titles: varve.list('note/', { keyPrefix: 'title' }) };
  await Promise.all(Object.values(lists).map(({ ready }) => ready));
  return { varve, lists };
}

/** Each list as lines of `SOURCE KEY=DATA`, with the rejected events. */
function listsStateOf({ varve, lists }) {
  const line = ({ source, key, data, pending, rejected }) => `${source} ${key}=${data}${rejected ? ' rejected' : pending ? ' pending' : ''}`;
  const lines = ({ state }) => [...state.values()].flatMap((keys) => [...keys.values()].map(line));
  return {
    jobs: lines(lists.jobs),
    titles: lines(lists.titles),
    rejected: varve.rejected().map(({ clientSeq, event, problem }) => [clientSeq, event.data, problem.code]),
  };
}

async function offlineListsState(environment) {
  const client = await openLists(environment, { up: false });
  const state = listsStateOf(client);
  await client.varve.close();
  return state;
}

const caughtUp = ({ varve, lists }) => until('the lists to catch up', () => varve.status.pending === 0 && Object.values(lists).every((list) => list.caughtUp)
  && !listsStateOf({ varve, lists }).jobs.some((line) => line.endsWith(' pending')));

/** Leaves two cached lists, with a rejected, a sent and an unsent event. The gateway must reject the data 'bad'. */
export async function writeLists(environment) {
  const network = { up: true };
  const client = await openLists(environment, network);
  const append = (key, data) => client.lists.jobs.append('job/own', { type: 'Set', key, data });
  await append('a', 'bad');
  await append('b', 'sent');
  await until('the rejection', () => client.varve.rejected().length === 1);
  await caughtUp(client);
  network.up = false;
  await append('c', 'unsent');
  await client.varve.close();
  return offlineListsState(environment);
}

/** Resolves with the lists' state offline, after they have caught up, and after the rejected event was discarded. */
export async function resumeLists(environment) {
  const offline = await offlineListsState(environment);
  const client = await openLists(environment, { up: true });
  try {
    await caughtUp(client);
    const online = listsStateOf(client);
    await client.varve.discard(1);
    await client.varve.drained();
    await until('the discarded event to leave the list', () => !client.lists.jobs.state.get('job/own').has('a'));
    return { offline, online, discarded: listsStateOf(client) };
  } finally {
    await client.varve.close();
  }
}

/** The samples of a release, by the prefix of their file names. */
export const SAMPLES = {
  '': { write: writeBuffer, resume: resumeBuffer },
  'lists-': { write: writeLists, resume: resumeLists },
  'replica-': { write: writeReplica, resume: resumeReplica },
  'reducers-': { resume: resumeReducers },
  'history-': { write: writeHistory, resume: resumeHistory },
  'fields-': { write: writeFields, resume: resumeFields },
  'cut-': { write: writeCut, resume: resumeCut },
  'overwritten-': { write: writeOverwritten, resume: resumeOverwritten },
};
