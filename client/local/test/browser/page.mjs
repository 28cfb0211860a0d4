// TEST CODE: runs in Chromium (see ../chromium.mjs) and reports what it found.
import { storeContract } from '/store-contract.mjs';
import { indexedDbStore, openVarve } from '/varve-local.js';

const report = (line) => fetch('/report', { method: 'POST', body: line });
window.onerror = (message) => report(`FAILED ${message}`);
window.onunhandledrejection = ({ reason }) => report(`FAILED ${reason?.stack ?? reason}`);

const frames = [];
const tabs = () => frames.map((frame) => frame.contentWindow);

function open() {
  const frame = document.createElement('iframe');
  frame.src = '/frame.html';
  document.body.append(frame);
  frames.push(frame);
}

async function until(what, holds) {
  for (const end = Date.now() + 60_000; !holds(); await new Promise((resolve) => setTimeout(resolve, 10))) {
    if (Date.now() > end) throw new Error(`not: ${what}: ${JSON.stringify(tabs().map((t) => [t.varve?.status, t.cells?.state.size, t.errors]))}`);
  }
}

async function theStoreKeepsItsContract() {
  let places = 0;
  const tests = [];
  const place = async () => {
    const name = `contract-${places++}`;
    return {
      durable: true,
      open: async () => {
        const store = indexedDbStore(name);
        await store.open();
        return store;
      },
    };
  };
  storeContract((name, run) => tests.push([name, run]), place);
  for (const [name, run] of tests) {
    await run().catch((error) => {
      throw new Error(`${name}: ${error.stack}`);
    });
  }
  await report(`ok ${tests.length} tests of the store`);
}

/** Freezes the page while an append reads, writes and commits. The events are synthetic, so the test itself keeps running. */
async function anAppendSurvivesAFreezeOnce() {
  const store = indexedDbStore('freeze');
  await store.open();
  const freeze = () => document.dispatchEvent(new Event('freeze'));
  const moments = [
    ['get', () => queueMicrotask(freeze)],
    ['put', () => queueMicrotask(freeze)],
    ['put', (request) => request.addEventListener('success', () => setTimeout(freeze))],
  ];
  for (const [method, schedule] of moments) {
    const original = IDBObjectStore.prototype[method];
    IDBObjectStore.prototype[method] = function (...args) {
      IDBObjectStore.prototype[method] = original;
      const request = original.apply(this, args);
      schedule(request);
      return request;
    };
    const frozen = new Promise((resolve) => document.addEventListener('freeze', resolve, { once: true }));
    const appended = store.append([{ source: 's', body: '{}' }]);
    await frozen;
    document.dispatchEvent(new Event('resume'));
    await appended;
  }
  const { entries } = await store.load();
  await store.close();
  await report(`ok ${moments.length} freezes, ${entries.length} entries`);
}

/** Puts the database of the first release in place, as it was in its browser. */
async function restoreReleasedDatabase() {
  const { jwk, meta, entries, sources, latest } = await (await fetch('/released.json')).json();
  const { kty, crv, x, y } = jwk;
  const privateKey = await crypto.subtle.importKey('jwk', jwk, { name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign']);
  const request = indexedDB.open('varve:default', 1);
  request.onupgradeneeded = () => {
    const db = request.result;
    db.createObjectStore('meta').put(meta.buffer, 'buffer');
    request.transaction.objectStore('meta').put({ jwk: { kty, crv, x, y }, privateKey }, 'keys');
    const put = (name, options, records) => records.reduce((store, record) => (store.put(record), store), db.createObjectStore(name, options));
    put('entries', { keyPath: 'seq' }, entries).createIndex('landedSource', 'landedSource');
    put('sources', { keyPath: 'source' }, sources);
    put('latest', { keyPath: ['source', 'key'] }, latest);
    put('folds', { keyPath: ['source', 'name'] }, []);
  };
  await new Promise((resolve, reject) => Object.assign(request, { onsuccess: resolve, onerror: reject }));
  request.result.close();
  return meta.buffer.bufferId;
}

async function whatTheFirstReleaseStoredGoesOn() {
  const bufferId = await restoreReleasedDatabase();
  const varve = await openVarve();
  const board = varve.source('board/main');
  await board.ready;
  if (varve.bufferId !== bufferId || board.state.size !== 3) throw new Error(`not adopted: ${varve.bufferId}, ${board.state.size} keys`);
  await varve.drained();
  await varve.close();
  await report('ok the first release');
}

async function tabsShareOneBuffer() {
  for (let n = 0; n < 3; n++) open();
  await until('all are open', () => tabs().every((tab) => tab.opened));
  await until('one leads', () => tabs().filter((tab) => tab.varve.status.leader).length === 1);
  const same = (name) => new Set(tabs().map((tab) => tab.varve[name])).size === 1;
  if (!same('clientId') || !same('bufferId')) throw new Error('the tabs are not one client with one buffer');
  await Promise.all(tabs().flatMap((tab, i) => Array.from({ length: 40 }, (_, k) => tab.cells.append({ type: 'T', key: `${i}-${k}`, data: k }))));
  await until('all see all of it', () => tabs().every((tab) => tab.cells.state.size === 120 && tab.count.state === 120 && tab.varve.status.state === 'online'));
  await report('ok three tabs, one buffer');
}

async function anotherTabTakesOver() {
  const leader = tabs().findIndex((tab) => tab.varve.status.leader);
  frames.splice(leader, 1)[0].remove();
  await until('another leads', () => tabs().filter((tab) => tab.varve.status.leader).length === 1);
  await Promise.all(tabs().map((tab, i) => tab.cells.append({ type: 'T', key: `after-${i}` })));
  await until('both see it', () => tabs().every((tab) => tab.cells.state.size === 122 && tab.count.state === 122 && tab.varve.status.state === 'online'));
  await report('ok another tab takes over');
}

async function offlineIsOfflineInAllTabs() {
  tabs()[0].varve.simulateOffline(true);
  await until('all are offline', () => tabs().every((tab) => tab.varve.status.state === 'offline'));
  await tabs()[1].cells.append({ type: 'T', key: 'late' });
  await until('both show it as pending', () => tabs().every((tab) => tab.cells.state.get('late')?.pending && tab.varve.status.pending === 1));
  open();
  await until('the new tab shows everything, offline', () => tabs()[2].opened && tabs()[2].cells.state.size === 123 && tabs()[2].varve.status.state === 'offline');
  tabs()[1].varve.simulateOffline(false);
  await until('all are online', () => tabs().every((tab) => tab.varve.status.state === 'online' && tab.count.state === 123));
  await report('ok offline in all tabs');
}

async function intentsAreTheSameInAllTabs() {
  const states = (tab) => tab.varve.intents().map(({ state }) => state).join();
  const follower = tabs().find((tab) => !tab.varve.status.leader).varve;
  for (const key of ['yes', 'no']) await follower.intend({ type: 'Wished', data: key, source: 's', key });
  await until('all show both', () => tabs().every((tab) => states(tab) === 'pending,pending' && tab.cells.state.get('no')?.intent && tab.count.state === 125));
  const counts = new Set();
  for (const tab of tabs()) tab.count.onChange(({ state }) => counts.add(state));
  await follower.drained();
  await fetch('/decide');
  open();
  await until('all have the verdicts', () => tabs().every((tab) => tab.opened && states(tab) === 'accepted,refused' && tab.count.state === 124));
  await until('all show the event', () => tabs().every((tab) => tab.cells.state.get('yes').type === 'Granted' && !tab.cells.state.has('no')));
  if ([...counts].some((count) => count !== 124 && count !== 125)) throw new Error(`a tab counted ${[...counts]}`);
  await follower.forget(follower.intents()[1].id);
  await until('all have forgotten one', () => tabs().every((tab) => states(tab) === 'accepted'));
  await report('ok intents in all tabs');
}

async function aTabThatDoesNotLeadFollowsAList() {
  const [leader, follower] = [true, false].map((leads) => tabs().find((tab) => tab.varve.status.leader === leads).varve);
  const list = follower.list('job/');
  await list.ready;
  await leader.source('job/1').append({ type: 'T', key: 'k', data: 'long'.repeat(50) });
  await until('the list has the event of the log', () => list.state.get('job/1')?.get('k').version && list.state.get('job/1').get('k').data.length === 200);
  await report('ok a list in another tab');
}

async function anInsecurePageSaysSo() {
  const varve = await openVarve({ name: 'insecure' });
  const source = varve.source('s');
  await source.ready;
  const { state, error } = varve.status;
  const refused = await source.append({ type: 'T' }).catch((e) => e.code);
  await report(`ok ${state} ${error.code} ${refused} ${error.detail.includes(location.origin)}`);
}

try {
  if (!window.isSecureContext) await anInsecurePageSaysSo();
  else {
    await theStoreKeepsItsContract();
    await anAppendSurvivesAFreezeOnce();
    await whatTheFirstReleaseStoredGoesOn();
    await tabsShareOneBuffer();
    await anotherTabTakesOver();
    await offlineIsOfflineInAllTabs();
    await intentsAreTheSameInAllTabs();
    await aTabThatDoesNotLeadFollowsAList();
  }
  await report('END');
} catch (error) {
  await report(`FAILED ${error.stack}`);
}
