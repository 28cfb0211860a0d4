import test, { after, before } from 'node:test';
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as module from '../target/varve-local.js';
import { eventually, FakeGateway, FAST } from './fake-gateway.mjs';

// What docs/local-first.md shows is run as it stands there; only where it imports from and which gateway it meets
// is the test's.
const PAGE = readFileSync(new URL('../../../docs/local-first.md', import.meta.url), 'utf8');
const AsyncFunction = (async () => {}).constructor;

let gateway;
let directory;
before(async () => {
  gateway = await new FakeGateway().start();
  directory = mkdtempSync(join(tmpdir(), 'varve-doc-'));
});
after(async () => {
  await gateway.stop();
  rmSync(directory, { recursive: true, force: true });
});

const opened = [];
const openVarve = async (options = {}) => {
  // What the page's origin, the example's host names and the browser's database are, elsewhere than here.
  const varve = await module.openVarve({ store: module.memoryStore(), timing: FAST, ...options, gateway: gateway.url });
  opened.push(varve);
  return varve;
};

async function run(part, scope) {
  const blocks = [...PAGE.matchAll(new RegExp(`<!-- run: ${part} -->\\n\`\`\`js\\n([\\s\\S]*?)\`\`\``, 'g'))].map(([, code]) => code);
  assert.ok(blocks.length > 0, `the page has code named ${part}`);
  const code = blocks.join('\n');
  const imports = [...code.matchAll(/^import \{ (.*) \} from '(?:\/varve-local\.js|varve-local)';$/gm)].flatMap(([, names]) => names.split(', '));
  for (const name of imports) assert.ok(name in module, `${name} is exported`);
  const printed = [];
  const given = {
    openVarve,
    dataJson: module.dataJson,
    eventList: module.eventList,
    fileStore: (dir) => module.fileStore(join(directory, dir)),
    console: { log: (...what) => printed.push(what.join(' ')) },
    ...scope,
  };
  await new AsyncFunction(...Object.keys(given), code.replace(/^import .*$/gm, ''))(...Object.values(given));
  return printed;
}

test('every piece of JavaScript on the page is run', () => {
  const all = [...PAGE.matchAll(/^```js$/gm)].length;
  const named = [...PAGE.matchAll(/^<!-- run: (browser|node|fold|list|keep|counter|totals|grants|rejected) -->\n```js$/gm)].length;
  assert.equal(named, all);
});

test('in a browser', async () => {
  const elements = new Map([['#board', {}], ['#status', {}]]);
  const printed = await run('browser', { document: { querySelector: (id) => elements.get(id) } });
  assert.deepEqual(printed, ['saved as number 1', 'landed', '{"id":12345678901234567890}']);
  await eventually('the page shows it', () => elements.get('#board').textContent === '4:2=red' && elements.get('#status').textContent === 'online');
  await opened.at(-1).close();
});

test('in Node.js', async () => {
  assert.deepEqual(await run('node', {}), []);
  const event = gateway.events.at(-1);
  assert.deepEqual([event.source, event.data, event.tags], ['meter/17', { celsius: 21.5 }, ['room:3']]);
});

test('a fold', async () => {
  const varve = await openVarve();
  varve.simulateOffline(true);
  assert.deepEqual(await run('fold', { varve }), ['100 1']);
  await varve.close();
});

test('a list, and part of a source', async () => {
  gateway.append({ source: 'job/17', type: 'Titled', key: 'title', data: 'Mend the roof' });
  for (const key of ['4:2', '5:1']) gateway.append({ source: 'board/main', type: 'Drawn', key });
  const varve = await openVarve();
  assert.deepEqual([...new Set(await run('list', { varve }))], ['job/17: Mend the roof', 'job/18: Paint the fence', '4:2']);
  await varve.close();
});

test('keep, a move and a deletion', async () => {
  // A record that has been moved away has left its key `deleted`, and this one moves back.
  gateway.append({ source: 'projects/pier/gate', type: 'Deleted', key: 'deleted', data: true });
  assert.deepEqual(await run('keep', { crypto: { randomUUID: () => 'new-id' } }), ['projects/pier/new-id']);
  await opened.at(-1).close();
});

test('a kept history', async () => {
  for (const data of [10, 5]) gateway.append({ source: 'shop/tea', type: 'Booked', data });
  const syncedOffline = async (options) => {
    const varve = await openVarve(options);
    await eventually('online', () => varve.status.state === 'online');
    varve.simulateOffline(true);
    return varve;
  };
  assert.deepEqual(await run('counter', { openVarve: syncedOffline }), ['15 after 2 bookings']);
  await opened.at(-1).close();
});

test('a total and a feed', async () => {
  gateway.append({ source: 'hours/pier/ada', type: 'Booked', data: 5 });
  const synced = async (options) => {
    const varve = await openVarve(options);
    return eventually('online', () => varve.status.state === 'online' && varve);
  };
  assert.deepEqual(await run('totals', { openVarve: synced }), ['8 hours', 'hours/dam/ada: 3', 'hours/pier/ada: 5']);
  await opened.at(-1).close();
});

test('grants and shares', async () => {
  gateway.setShares('projects/7/');
  const varve = await openVarve();
  assert.deepEqual(await run('grants', { varve }), ['projects/7/: readAndAppend']);
  await varve.close();
});

test('rejected events', async () => {
  const varve = await openVarve();
  gateway.refuse = () => ({ status: 403, code: 'PERMISSION_DENIED' });
  await varve.source('s').append({ type: 'Drawn', key: 'k' });
  await eventually('rejected', () => varve.status.state === 'rejected');
  assert.deepEqual(await run('rejected', { varve }), ['Drawn 1: PERMISSION_DENIED']);
  gateway.refuse = () => null;
  await varve.close();
});

test('the table of states names all of them', () => {
  for (const state of ['online', 'syncing', 'offline', 'rejected', 'insecure-context']) assert.ok(PAGE.includes(`| \`${state}\` |`));
});
