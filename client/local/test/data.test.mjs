import test, { after, before } from 'node:test';
import assert from 'node:assert/strict';
import { dataJson, memoryStore, openVarve } from '../target/varve-local.js';
import { eventually, FakeGateway, FAST } from './fake-gateway.mjs';

/** What append() stores as it was given, and what it refuses by name. */

let gateway;
let varve;
let source;
before(async () => {
  gateway = await new FakeGateway().start();
  varve = await openVarve({ gateway: gateway.url, store: memoryStore(), timing: FAST });
  source = varve.source('s');
  await source.ready;
});
after(async () => {
  await varve.close();
  await gateway.stop();
});

const circle = { name: 'round' };
circle.self = [circle];
const deep = (levels) => (levels === 0 ? 1 : [deep(levels - 1)]);
class Private {
  #value = 1;

  get value() {
    return this.#value;
  }
}

const REFUSED = [
  ['a Map', new Map([['a', 1]]), 'data', /Map.*Object\.fromEntries/],
  ['a Set in an object', { chosen: new Set([1]) }, 'data.chosen', /Set/],
  ['NaN in an array', { items: [{ price: 1 }, { price: NaN }] }, 'data.items[1].price', /NaN/],
  ['Infinity', [Infinity], 'data[0]', /Infinity/],
  ['undefined in an array', [1, undefined], 'data[1]', /undefined/],
  ['a hole in an array', Object.assign(new Array(2), [1]), 'data[1]', /undefined/],
  ['an array with more than elements', 'abc'.match(/b/), 'data', /index/],
  ['a function', { 'on click': () => 1 }, 'data["on click"]', /function/],
  ['a symbol', { a: Symbol('x') }, 'data.a', /symbol/],
  ['a BigInt', { id: 12345678901234567890n }, 'data.id', /BigInt.*dataJson/],
  ['an object that contains itself', circle, 'data.self[0]', /contains itself/],
  ['an Error', { cause: new Error('lost') }, 'data.cause', /Error.*message/],
  ['a regular expression', /x/, 'data', /RegExp/],
  ['a promise that was not awaited', { user: Promise.resolve(1) }, 'data.user', /Promise/],
  ['an object whose fields are private', { p: new Private() }, 'data.p', /Private/],
  ['an invalid date', { at: new Date(NaN) }, 'data.at', /date/],
  ['bytes within an object', { photo: { blob: new Blob(['x']) } }, 'data.photo.blob', /binary/],
  ['a Buffer within an object', { photo: Buffer.from('x') }, 'data.photo', /binary/],
  ['half an emoji', { preview: 'Milk 🥛 and bread'.slice(0, 6) }, 'data.preview', /half/],
  ['half an emoji in a name', { ['🥛'[0]]: 1 }, 'data', /half/],
  ['too many levels', deep(998), 'data' + '[0]'.repeat(997), /at most 997/],
];

for (const [what, data, field, message] of REFUSED) {
  test(`${what} is refused by its path`, async () => {
    await assert.rejects(source.append({ type: 'T', data }), (error) => {
      assert.deepEqual([error.code, error.field], ['INVALID_ARGUMENT', field]);
      assert.match(error.detail, message);
      return true;
    });
  });
}

test('what the log would refuse is refused before it is stored, with the limit', async () => {
  const cases = [
    [{ key: 'é'.repeat(257) }, 'INVALID_ARGUMENT', 'key', /514 bytes; at most 512/],
    [{ tags: Array.from({ length: 33 }, (_, i) => `t${i}`) }, 'INVALID_ARGUMENT', 'tags', /33 entries; at most 32/],
    [{ tags: ['a', 'b', 'a'] }, 'INVALID_ARGUMENT', 'tags[2]', /twice/],
    [{ data: 'x'.repeat(1024 * 1024) }, 'PAYLOAD_TOO_LARGE', 'data', /1048578 bytes; at most 1048576/],
    [{ data: new ArrayBuffer(1024 * 1024 + 1) }, 'PAYLOAD_TOO_LARGE', 'data', /1048577 bytes/],
    [{ data: new Blob([new ArrayBuffer(1024 * 1024 + 1)]) }, 'PAYLOAD_TOO_LARGE', 'data', /1048577 bytes/],
    [{ metadata: 'x'.repeat(16_384) }, 'PAYLOAD_TOO_LARGE', 'metadata', /16386 bytes; at most 16384/],
    [{ metadata: { a: [NaN] } }, 'INVALID_ARGUMENT', 'metadata.a[0]', /NaN/],
    [{ metadata: null }, 'INVALID_ARGUMENT', 'metadata', /leave it out/],
    [{ occurred: '2026-02-30T00:00:00Z' }, 'INVALID_ARGUMENT', 'occurred', /such as/],
    [{ occurred: 'yesterday' }, 'INVALID_ARGUMENT', 'occurred', /such as/],
    [{ dataBase64: 'AP+A=' }, 'INVALID_ARGUMENT', 'dataBase64', /base64/],
    [{ dataBase64: 'über' }, 'INVALID_ARGUMENT', 'dataBase64', /base64/],
    [{ dataJson: '{"a":1},"b":2' }, 'INVALID_ARGUMENT', 'dataJson', /not the text of a JSON value/],
    [{ dataJson: '["\\ud800"]' }, 'INVALID_ARGUMENT', 'dataJson[0]', /half/],
    [{ dataJson: '1', data: 1 }, 'INVALID_ARGUMENT', 'data', /exclude/],
  ];
  for (const [event, code, field, message] of cases) {
    await assert.rejects(source.append({ type: 'T', ...event }), (error) => {
      assert.deepEqual([error.code, error.field], [code, field]);
      assert.match(error.detail, message);
      return true;
    });
  }
  assert.throws(() => varve.source('s'.repeat(513)), { field: 'source' });
  assert.equal(source.pending, 0);
});

test('a log that is configured to take more gets more', async () => {
  const other = await openVarve({ gateway: gateway.url, store: memoryStore(), timing: FAST, limits: { payloadBytes: 2_000_000 } });
  other.simulateOffline(true);
  await other.source('s').append({ type: 'T', data: 'x'.repeat(1_500_000) });
  await other.close();
  await assert.rejects(openVarve({ gateway: gateway.url, store: memoryStore(), limits: { payload: 1 } }), { field: 'limits.payload' });
});

const BYTES = Uint8Array.of(0x31, 0, 255, 128);
const BINARY = {
  ArrayBuffer: BYTES.buffer,
  Uint8Array: BYTES,
  'a view into a larger buffer': new DataView(Uint8Array.of(9, ...BYTES, 9).buffer, 1, 4),
  Uint16Array: new Uint16Array(BYTES.buffer),
  Blob: new Blob([BYTES]),
};

for (const [what, data] of Object.entries(BINARY)) {
  test(`${what} is stored as bytes, and comes back as bytes`, async () => {
    await source.append({ type: 'T', key: what, data });
    assert.deepEqual(source.state.get(what).data, BYTES);
    await varve.drained();
    await eventually('the log has it', () => source.state.get(what).position > 0 && source.state.get(what).version > 0);
    assert.deepEqual(source.state.get(what).data, BYTES);
    const { dataBase64, contentType } = gateway.events.find((event) => event.key === what);
    assert.deepEqual([dataBase64, contentType], ['MQD/gA==', 'application/octet-stream']);
    await source.append({ type: 'T', key: `${what} again`, data: source.state.get(what).data });
    assert.deepEqual(source.state.get(`${what} again`).data, BYTES);
  });
}

test('a file keeps its type, and its place among what is appended', async () => {
  const file = new Blob(['<svg/>'], { type: 'image/svg' });
  const all = await Promise.all([source.append({ type: 'T', key: 'file', data: file }), source.append({ type: 'T', key: 'next', data: 1 })]);
  assert.equal(all[1].clientSeq, all[0].clientSeq + 1);
  assert.equal(source.state.get('file').contentType, 'image/svg');
});

test('what JSON can say is stored as it is', async () => {
  const at = new Date(0);
  const data = { 'ü"\\\n\u2028': [null, true, '', 'text 🥛', -1.5e-7, 1e21, {}, []], at, left: undefined, n: new Number(7), __proto__: null };
  await source.append({ type: 'T', key: 'json', data });
  const { data: seen } = source.state.get('json');
  assert.deepEqual(JSON.stringify(seen), JSON.stringify(data));
  await source.append({ type: 'T', key: 'zero', data: [-0] });
  assert.ok(Object.is(source.state.get('zero').data[0], -0));
});

// --- numbers

/** Puts an event with that text as its data into the log, and waits until it is shown. */
let written = 0;
async function inTheLog(text) {
  const key = `number-${++written}`;
  gateway.appendText({ source: 's', type: 'T', key }, text);
  await eventually(key, () => source.state.has(key));
  return source.state.get(key);
}

async function sent(data) {
  await varve.drained(); // so that it goes alone
  await source.append({ type: 'T', key: 'copy', ...data });
  await varve.drained();
  const { text } = gateway.requests.filter((request) => request.path === '/v1/push').at(-1);
  return /"data":(.*)\}\]\}$/.exec(text)[1];
}

const NUMBERS = '{"id":12345678901234567890,"huge":1E400,"tiny":[-1e-400,{"long":0.1000000000000000055}],"plain":0.1,"text":"\\"12345678901234567890"}';

test('numbers that JavaScript rounds do not change when what was read is appended', async () => {
  const { data } = await inTheLog(NUMBERS);
  assert.deepEqual([data.id, data.huge, data.plain], [12345678901234567000, Infinity, 0.1]);
  assert.equal(await sent({ data }), NUMBERS);
  data.plain = 2;
  data.tiny[1].long = 3;
  assert.equal(await sent({ data }), NUMBERS.replace('"plain":0.1', '"plain":2').replace('0.1000000000000000055', '3'));
  assert.equal(await sent({ data: { id: data.id, more: 1 } }), '{"id":12345678901234567890,"more":1}');
  await assert.rejects(source.append({ type: 'T', data: { ...data } }), { field: 'data.huge' });
});

test('there is a way to get at them, and to write them', async () => {
  const event = await inTheLog(NUMBERS);
  assert.equal(dataJson(event), NUMBERS);
  assert.equal(await sent({ dataJson: dataJson(event) }), NUMBERS);
  assert.equal(dataJson(source.state.get('copy')), NUMBERS);
  const whole = await inTheLog('9007199254740993');
  assert.equal(whole.data, 9007199254740992);
  assert.equal(dataJson(whole), '9007199254740993');
  assert.equal(await sent({ data: whole.data }), '9007199254740993');
});

test('a copy of a number that may be either of two is refused', async () => {
  const [first, second] = [await inTheLog('{"id":1234567890123456781}'), await inTheLog('{"id":1234567890123456782}')];
  assert.equal(first.data.id, second.data.id);
  assert.equal(await sent({ data: first.data }), '{"id":1234567890123456781}');
  assert.equal(await sent({ data: second.data }), '{"id":1234567890123456782}');
  await assert.rejects(source.append({ type: 'T', data: { ...first.data } }), { field: 'data.id' });
});

test('numbers are known exactly after a restart too', async () => {
  const store = memoryStore();
  const first = await openVarve({ gateway: gateway.url, store, timing: FAST });
  const opened = first.source('s');
  await opened.ready;
  const { key } = await inTheLog(NUMBERS);
  await eventually('it is there', () => opened.state.has(key));
  await first.close();
  await store.open();
  await store.transaction('write', async (tx) => {
    for (const [key, row] of await tx.scan('rows', '', undefined, 1000)) tx.put('rows', key, structuredClone(row));
  });
  const second = await openVarve({ gateway: 'http://127.0.0.1:1', store, timing: FAST });
  const again = second.source('s');
  await again.ready;
  assert.equal(dataJson(again.state.get(key)), NUMBERS);
  await second.close();
});
