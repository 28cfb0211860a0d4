import assert from 'node:assert/strict';
import test from 'node:test';
import { storeContract } from '../src/store-contract.js';
import { memoryStorage } from './backends.mjs';

for (const { name, run } of storeContract(memoryStorage)) test(`the memory backend ${name}`, run);

const withBackend = (override) => (connect) => (name) => {
  const backend = connect(name);
  return { transaction: (mode, work) => backend.transaction(mode, work), close: () => backend.close(), ...override(backend) };
};
const withTx = (override) => withBackend((backend) => ({ transaction: (mode, work) => backend.transaction(mode, (tx) => work({ ...tx, ...override(tx) })) }));
const withKeys = (change) => withTx((tx) => ({ get: (table, key) => tx.get(table, change(key)), put: (table, key, value) => tx.put(table, change(key), value) }));
const withScanned = (change) => withTx((tx) => ({ scan: async (...range) => change(await tx.scan(...range)) }));

/** Seeded bugs, by the start of the name of the test that must find them. */
const BUGS = {
  'stores JSON': {
    'null for a missing key': withTx((tx) => ({ get: async (table, key) => (await tx.get(table, key)) ?? null })),
    'truncated values': withTx((tx) => ({ put: (table, key, value) => tx.put(table, key, value?.slice?.(0, 2 ** 20) ?? value) })),
  },
  'matches keys': {
    'keys cut at NUL': withKeys((key) => key.split('\0')[0]),
    'case-insensitive keys': withKeys((key) => key.toLowerCase()),
    'ranges that end at U+FFFF': withScanned((page) => page.filter(([key]) => !key.includes('\uffff'))),
  },
  'scans in order': {
    'a wrong order': withScanned((page) => page.reverse()),
    'an ignored limit': withTx((tx) => ({ scan: (table, prefix, after) => tx.scan(table, prefix, after, Infinity) })),
    'an ignored start': withTx((tx) => ({ scan: (table, prefix, _after, limit) => tx.scan(table, prefix, undefined, limit) })),
  },
  'applies pending': { 'late reads': withTx((tx) => ({ get: (table, key) => Promise.resolve().then(() => tx.get(table, key)) })) },
  'rolls back': {
    'a commit after a failure': withBackend((backend) => ({
      transaction: (mode, work) => new Promise((resolve, reject) => backend.transaction(mode, (tx) => work(tx).then(resolve, reject))),
    })),
  },
  'isolates': { 'interleaved transactions': (connect) => (name) => Object.assign(connect(name), { queue: { run: (task) => task() } }) },
  'separates tables': { 'clearing too much': withTx((tx) => ({ clear: (table) => [table, 'rows'].forEach(tx.clear) })) },
  'separates databases': { 'an ignored name': (connect) => () => connect('') },
  'keeps commits': {
    'data lost at close': withBackend((backend) => ({ close: async () => backend.tables.clear() })),
    'data lost at scrub': withBackend((backend) => ({ scrub: async () => backend.tables.clear() })),
  },
};

for (const [finder, bugs] of Object.entries(BUGS)) {
  for (const [bug, seed] of Object.entries(bugs)) {
    test(`the contract finds ${bug}`, () => assert.rejects(storeContract(() => seed(memoryStorage())).find(({ name }) => name.startsWith(finder)).run, /: expected /));
  }
}
