import assert from 'node:assert/strict';
import test from 'node:test';
import { utf8Decoder } from '../src/encoding.js';
import { scenario } from './scenario.mjs';

test('the substitute for TextDecoder gives the same text, wherever the bytes are split', (t) => {
  const bytes = Uint8Array.of(...Buffer.from('\ufeffa%41ü€😀\ufeff\0'), 0xff, 0x61, 0xe2, 0x82, 0x0a, 0xf0, 0x9f);
  const Native = TextDecoder;
  globalThis.TextDecoder = undefined;
  t.after(() => (globalThis.TextDecoder = Native));
  for (let i = 0; i <= bytes.length; i++) {
    for (let j = i; j <= bytes.length; j++) {
      const decoder = utf8Decoder();
      const parts = [bytes.subarray(0, i), bytes.subarray(i, j), bytes.subarray(j)].map((part) => decoder.decode(part, { stream: true }));
      assert.equal(parts.join('') + decoder.decode(), new Native().decode(bytes));
    }
  }
});

scenario('fetch must be a function', (_gateway, open) => assert.rejects(open('a', { fetch: {} }), { field: 'fetch' }));
