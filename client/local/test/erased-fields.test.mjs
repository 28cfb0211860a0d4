// The convergence models cover field erasures under faults. These are the cases that they do not reach.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import test from 'node:test';
import { fieldEraser, hasLostFields } from '../src/events/erased-fields.js';
import { parseEvents } from '../src/events/numbers.js';
import { memoryStore } from '../target/varve-local.js';
import { eventually } from './fake-gateway.mjs';
import { browserOf } from './fake-tabs.mjs';
import { journalIn, OFFLINE, scenario } from './scenario.mjs';

const TOTAL = { reduce: (sum, { data }) => sum + data.amount, initial: 0 };
const HISTORY = { keep: [{ prefix: 'pay/', history: true }] };

const paid = (key, name) => ({ source: 'pay/1', type: 'Paid', key, data: { name, amount: 5 } });
const erase = (fields, copy) => fieldEraser({ redacted: [{ position: 1 }], fields })(copy, 1);

test('only the values at a pointer change', () => {
  for (const [pointer, before, after] of [
    ['/a', '{"a" : "x\\"}" , "b":{"a":1}, "\\u0061":[{}], "c":1.10}', '{"a" : null , "b":{"a":1}, "\\u0061":null, "c":1.10}'],
    ['/a/*/b', '{"a":[{"b":1},{},[],7,{"b":{"b":[]}}]}', '{"a":[{"b":null},{},[],7,{"b":null}]}'],
    ['/*', '{"a":true,"":[]}', '{"a":null,"":null}'],
    ['/*', '[]', '[]'],
    ['/1', '[[0,1],"b",12345678901234567890]', '[[0,1],null,12345678901234567890]'],
    ['/a~1b/~01', '{"a/b":{"~1":"é","/":2}}', '{"a/b":{"~1":null,"/":2}}'],
    ['/a/b', '{"a":"b"}', '{"a":"b"}'],
  ]) {
    for (const part of ['data', 'metadata']) assert.equal(erase({ [part]: [pointer] }, { body: `{"${part}":${before}}` }).body, `{"${part}":${after}}`);
    const bytes = erase({ data: [pointer] }, { position: 1, dataBase64: Buffer.from(before).toString('base64') });
    assert.equal(Buffer.from(bytes.dataBase64, 'base64').toString(), after);
  }
});

test('tags and exact numbers go with their fields', () => {
  const eventWith = (tags, card) => parseEvents(`{"position":1,${tags}"data":{"card":${card},"amount":98765432109876543211}}`);
  const event = eventWith('"tags":["email:a:b","emails:2","kind:x"],', '12345678901234567891');
  const erased = erase({ data: ['/card'], tagNames: ['email'] }, event);
  assert.deepEqual(erased, eventWith('"tags":["emails:2","kind:x"],', null));
  assert.deepEqual(erase({ tagNames: ['emails', 'kind'] }, erased), eventWith('', null));
  assert.deepEqual([hasLostFields(erased, event), hasLostFields(event, erased)], [true, false]);
  for (const fields of [undefined, { tagNames: ['email:a:b'] }]) assert.equal(erase(fields, event), event);
});

scenario('a kept history needs no download, and its file loses the value', async (gateway, open, root) => {
  const journal = () => journalIn(join(root, 'a'));
  const varve = await open('a', HISTORY);
  const position = gateway.append(paid('k', 'Ada L.'));
  gateway.append(paid('k', 'Bob M.'));
  await eventually('both are stored', () => journal().includes('Ada L.') && journal().includes('Bob M.') && varve.status.state === 'online');

  gateway.fault = ({ path }) => /events|latest/.test(path) && { status: 503 };
  gateway.eraseName(position);
  await eventually('one is left', () => journal().includes('Bob M.') && !journal().includes('Ada L.')).then(varve.close);
  const total = (await open('a', { ...HISTORY, ...OFFLINE })).source('pay/1', TOTAL);
  await total.ready;
  assert.equal(total.state, 10);
});

scenario('the total in a following tab never goes back to what the leading tab has stored', async (gateway, open) => {
  const tab = browserOf(memoryStore());
  gateway.append(paid('a', 'Bob M.'));
  await open('a', { ...HISTORY, ...tab() });
  const follower = await open('a', { ...HISTORY, ...tab() });
  const total = follower.source('pay/1', TOTAL);
  await eventually('it is online', () => total.state === 5 && follower.status.state === 'online');
  const position = gateway.append(paid('b', 'Ada L.'));
  await eventually('it has both', () => total.state === 10);
  const totals = new Set([total.state]);
  total.onChange(({ state }) => totals.add(state));

  gateway.eraseName(position);
  await eventually('it has the notice', () => total.position === gateway.head && total.confirmed);
  assert.deepEqual([...totals], [10]);
});

for (const isRestored of [false, true]) {
  scenario(`an unanswered push is ${isRestored ? 'resent after a restore' : 'retried'} without the value`, async (gateway, open, root) => {
    const journal = () => journalIn(join(root, 'a'));
    const first = await open('a', HISTORY);
    gateway.fault = ({ path }) => path === '/v1/push' && (gateway.head === 0 ? 'cut-after' : 'cut-before');
    await first.append([paid('a', 'Bob M.'), paid('b', 'Ada L.')]);
    await eventually('they commit', () => gateway.head === 2).then(first.close);
    gateway.eraseName(2);

    const second = await open('a', HISTORY);
    const total = second.source('pay/1', TOTAL);
    await eventually('it has the notice', () => total.position === 3 && total.confirmed);
    assert.equal(total.state, 10);
    await eventually('one name is left', () => journal().includes('Bob M.') && !journal().includes('Ada L.')).then(second.close);

    if (isRestored) gateway.restore(0);
    [gateway.requests, gateway.fault] = [[], () => null];
    const third = await open('a', HISTORY);
    await eventually('it has sent them', () => third.logIdentity === gateway.logIdentity && third.status.state === 'online' && gateway.head >= 2);
    assert.deepEqual(gateway.events.flatMap(({ type, data }) => (type === 'Paid' ? data.name : [])), ['Bob M.', null]);
    assert.deepEqual(gateway.requests.filter(({ text }) => text.includes('Ada L.')), []);
  });
}

scenario('an unanswered event that a snapshot lacks keeps its body, so that its retry is recognized', async (gateway, open) => {
  const varve = await open('a');
  gateway.fault = ({ path }) => path === '/v1/push' && (gateway.head === 0 ? 'cut-after' : 'cut-before');
  await varve.append([paid('k', 'Bob M.'), paid('k', 'Ada L.')]);
  await eventually('they commit', () => gateway.head === 2);
  const view = varve.source('pay/1');
  await eventually('it has the snapshot', () => view.caughtUp);
  gateway.eraseName(2);
  await eventually('it has the notice', () => view.position === 3).then(varve.close);

  gateway.fault = () => null;
  await (await open('a')).drained();
  assert.equal(gateway.head, 3);
});

scenario('a cut event of that source leaves the file', async (gateway, open, root) => {
  const first = await open('a', HISTORY);
  for (const key of 'ab') await first.append([paid(key, 'Ada L.')]).then(first.drained);
  await eventually('online', () => first.status.state === 'online').then(first.close);
  gateway.cut(1);
  gateway.eraseName(1);
  gateway.fault = ({ path }) => path === '/v1/push' && 'cut-before';

  await open('a', HISTORY);
  await eventually('no name is left', () => journalIn(join(root, 'a')).includes('"name":null') && !journalIn(join(root, 'a')).includes('Ada L.'));
});

scenario('an intent loses its data with a field of its events', async (gateway, open) => {
  const varve = await open('a', { keep: ['pay/'] });
  const { id } = await varve.intend({ type: 'Pay', data: { name: 'Ada L.' } });
  await varve.drained();
  const verdict = gateway.decide(gateway.undecided[0], [paid('k', 'Ada L.')]);
  assert.equal((await varve.verdict(id)).data.name, 'Ada L.');
  await eventually('online', () => varve.status.state === 'online');

  gateway.eraseName(verdict - 1);
  await eventually('its data is gone', async () => (await varve.verdict(id)).data === undefined);
});
