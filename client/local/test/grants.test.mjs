import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eventually, FAST } from './fake-gateway.mjs';
import { journalIn, OFFLINE, scenario } from './scenario.mjs';

/** With these timings only the stream can cause a refresh. */
const NO_POLLING = { timing: { ...FAST, backoffMinMs: 2 ** 30, backoffMaxMs: 2 ** 30 } };

const problem = (status, code, field) => ({ status, headers: { 'content-type': 'application/problem+json' }, body: JSON.stringify({ code, field, detail: code }) });
const prefixes = (grants) => grants.state?.shares.map(({ prefix }) => prefix).join();
const streaming = (gateway, count) => eventually(`a stream of ${count}`, () => [...gateway.streams].some(({ sources }) => sources.size === count));

async function assertLive(gateway, view) {
  const position = gateway.append({ source: view.source, type: 'T', key: 'k' });
  await eventually('the event arrives', () => view.state.get('k')?.position === position);
}

scenario('grants follow the stream, open offline, and are deleted by signOut', async (gateway, open, root) => {
  const varve = await open('a', NO_POLLING);
  const grants = varve.grants();
  const changes = [];
  grants.onChange((change) => changes.push(prefixes(change)));
  await streaming(gateway, 1);
  gateway.setShares('projects/7/');
  await eventually('the share arrives', () => prefixes(grants) === 'projects/7/');
  assert.deepEqual(changes, ['', 'projects/7/']);
  await varve.close();
  assert.throws(() => varve.grants(), { code: 'CLOSED' });

  const offline = await open('a', OFFLINE);
  await offline.grants().ready;
  assert.deepEqual(offline.grants().state, grants.state);
  await offline.signOut();
  assert.doesNotMatch(journalIn(join(root, 'a')), /projects/);
  const next = (await open('a', OFFLINE)).grants();
  await next.ready;
  assert.equal(next.state, undefined);
});

scenario('a failing refresh is reported, and leaves the known grants and the sync', async (gateway, open) => {
  gateway.setShares('projects/7/');
  const varve = await open('a');
  const grants = varve.grants();
  await streaming(gateway, 1);
  await eventually('the share arrives', () => prefixes(grants) === 'projects/7/');

  gateway.fault = ({ path }) => path === '/v1/grants' && problem(404, 'NOT_FOUND');
  gateway.setShares('projects/7/', 'projects/8/');
  await eventually('both have the error', () => [grants, varve.status].every(({ error }) => error?.code === 'NOT_FOUND'));
  await assertLive(gateway, varve.source('s'));
  assert.equal(prefixes(grants), 'projects/7/');
  gateway.fault = () => null;
  await eventually('the error ends', () => grants.error === undefined);
});

scenario('a denied view retries when a share arrives', async (gateway, open) => {
  gateway.fault = ({ parameters }) => parameters.under && gateway.shares.length === 0 && problem(403, 'PERMISSION_DENIED');
  const varve = await open('a', NO_POLLING);
  varve.source('own');
  await streaming(gateway, 1);
  const project = varve.list('projects/7/');
  await eventually('it is denied', () => project.error);
  gateway.setShares('projects/7/');
  await eventually('it recovers', () => project.caughtUp && project.error === undefined);
});

for (const [limit, answer] of Object.entries({ 'request line': { status: 414 }, proxy: { status: 400 } })) {
  scenario(`too many sources for the ${limit} are an error until some close`, async (gateway, open) => {
    const fetchLimited = (url, init) => (new URL(url).searchParams.getAll('source').length > 64 ? new globalThis.Response(answer.body, answer) : fetch(url, init));
    const varve = await open('a', { fetch: fetchLimited });
    const views = Array.from({ length: 70 }, (_, n) => varve.source(`s${n}`));
    await eventually('the error shows', () => varve.status.error?.code === 'TOO_MANY_SOURCES');
    await views[0].append({ type: 'T' });
    await varve.drained();
    assert.equal(gateway.requests.filter(({ path }) => path === '/v1/events').length, 0, 'no view reloads');
    for (const view of views.slice(64)) view.close();
    await eventually('the error ends', () => varve.status.state === 'online');
    await assertLive(gateway, views[0]);
  });
}

scenario('an event that is denied behind an intent is sent again once that has committed', async (gateway, open) => {
  const varve = await open('a');
  const project = varve.source('projects/7/tasks');
  varve.simulateOffline(true);
  await varve.intend({ type: 'Create' });
  await project.append({ type: 'Task', key: 'k' });
  const answers = [{ status: 403, code: 'PERMISSION_DENIED' }, { status: 503, code: 'UNAVAILABLE' }];
  gateway.refuse = ({ type }) => type === 'Task' && answers.shift();
  varve.simulateOffline(false);
  await varve.drained();
  await eventually('the event commits', () => project.state.get('k')?.position === 2);
  assert.deepEqual(answers, []);
});

scenario('a withdrawal that only a rejection has noticed deletes the data', async (gateway, open) => {
  Object.assign(gateway, { granted: ['p/own/'] }).setShares('p/shared/');
  gateway.append({ source: 'p/shared/1', type: 'T', key: 'k' });
  const varve = await open('a', { keep: ['p/'], whenRejected: 'discard', timing: { ...FAST, backoffMaxMs: 2 ** 30 } });
  const list = varve.list('p/');
  await eventually('it is synced', () => varve.status.state === 'online' && list.state.has('p/shared/1'));

  // The stream does not say so, and the share goes only after the denial has refreshed the grants.
  gateway.fault = ({ path }) => path === '/v1/origin' && { delayMs: 200 };
  const origins = () => gateway.requests.filter(({ path }) => path === '/v1/origin').length;
  const before = origins();
  const appended = ['p/denied/1', 'p/own/1'].map((source) => varve.append([{ source, type: 'T', key: 'k' }]));
  await eventually('the denial is checked', () => origins() > before);
  gateway.shares = [];
  await Promise.all(appended);
  await eventually('the data is gone', () => !list.state.has('p/shared/1'));
});
