// @ts-check
// The entry `varve-local/store-contract`. It is no part of varve-local.js, and needs nothing of Node.js, so it runs on a device too.
/** @import { Connect } from './store-contract.js' */
/** @import { StoreBackend } from './varve-local.js' */

/** Keys that C strings, collations, LIKE, numeric columns, escaping and plain objects confuse. */
const KEYS = [
  '',
  '\0',
  'a',
  'A',
  'a ',
  'a\0',
  'a\0b',
  'a\0c',
  'ab',
  'a%',
  'a_',
  'a*',
  "a'",
  'a\\',
  'a~0000',
  'a\x7f',
  'a\uffff',
  'a\uffffb',
  'a😀',
  'b',
  '\u00e9',
  'e\u0301',
  '1',
  '01',
  '__proto__',
];

/** @param {unknown} value */
const canonicalJson = (value) =>
  JSON.stringify(value, (_, part) => {
    if (part === null || typeof part !== 'object' || Array.isArray(part)) return part;
    return Object.fromEntries(
      Object.keys(part)
        .sort()
        .map((key) => [key, part[key]]),
    );
  });

/** @type {(what: string, actual: unknown, expected: unknown) => void} */
const expectEqual = (what, actual, expected) => {
  const [got, wanted] = [actual, expected].map((value) => String(canonicalJson(value)));
  if (got !== wanted) throw new Error(`${what}: expected ${wanted.slice(0, 300)}, got ${got.slice(0, 300)}`);
};

/** @type {(backend: StoreBackend, records: [string, unknown][], table?: string) => Promise<void>} */
const putAll = (backend, records, table = 'rows') =>
  backend.transaction('write', async (tx) => records.forEach(([key, value]) => tx.put(table, key, value)));

/** @type {(backend: StoreBackend, table?: string) => Promise<[string, unknown][]>} */
const readAll = (backend, table = 'rows') => backend.transaction('read', (tx) => tx.scan(table, '', undefined, 500));

/** @type {Record<string, (backend: StoreBackend, reopen: (name: string) => Promise<StoreBackend>) => Promise<void>>} */
const CASES = {
  async 'stores JSON values'(backend, reopen) {
    const values = [
      null,
      false,
      0,
      '',
      '1',
      2 ** 53 - 1,
      0.1,
      'é\0😀',
      { list: [1, { a: null }] },
      'x'.repeat(1_500_000),
    ];
    await putAll(
      backend,
      values.map((value, i) => [String(i), value]),
    );
    await (
      await reopen('')
    ).transaction('read', async (tx) => {
      for (const [i, value] of values.entries()) expectEqual(`value ${i}`, await tx.get('rows', String(i)), value);
      expectEqual('a missing key', await tx.get('rows', 'missing'), undefined);
    });
  },

  async 'matches keys and prefixes exactly'(backend) {
    await putAll(
      backend,
      KEYS.map((key, i) => [key, i]),
    );
    await backend.transaction('read', async (tx) => {
      for (const [i, key] of KEYS.entries()) {
        expectEqual(`key ${JSON.stringify(key)}`, await tx.get('rows', key), i);
        const found = (await tx.scan('rows', key, undefined, 500)).map(([other]) => other);
        expectEqual(`first with prefix ${JSON.stringify(key)}`, found[0], key);
        expectEqual(
          `prefix ${JSON.stringify(key)}`,
          found.sort(),
          KEYS.filter((other) => other.startsWith(key)).sort(),
        );
      }
    });
  },

  async 'scans in order, page by page'(backend) {
    await putAll(
      backend,
      [...KEYS, 'n9', 'n10', 'n02'].map((key) => [key, 0]),
    );
    const all = await readAll(backend);
    await backend.transaction('read', async (tx) => {
      expectEqual('the first page', await tx.scan('rows', 'n', undefined, 2), [
        ['n02', 0],
        ['n10', 0],
      ]);
      expectEqual('after a missing key', await tx.scan('rows', 'n', 'n11', 2), [['n9', 0]]);
      for (const [i, [key]] of all.entries())
        expectEqual(`after ${JSON.stringify(key)}`, await tx.scan('rows', '', key, 2), all.slice(i + 1, i + 3));
    });
  },

  async 'applies pending calls in order'(backend) {
    await putAll(backend, [
      ['1', 'old'],
      ['2', 'old'],
    ]);
    await backend.transaction('write', async (tx) => {
      const reads = [tx.get('rows', '1')];
      tx.put('rows', '1', 'new');
      tx.delete('rows', '2');
      tx.delete('rows', 'missing');
      reads.push(tx.get('rows', '1'), tx.scan('rows', '', undefined, 9));
      tx.clear('rows');
      tx.put('rows', '3', 'last');
      expectEqual('the reads', await Promise.all(reads), ['old', 'new', [['1', 'new']]]);
    });
    expectEqual('the table', await readAll(backend), [['3', 'last']]);
  },

  async 'rolls back when the work rejects'(backend) {
    await putAll(backend, [
      ['1', 1],
      ['2', 2],
      ['3', 3],
    ]);
    const failure = new Error('rejected on purpose');
    for (const mode of /** @type {const} */ (['write', 'cache'])) {
      const outcome = await backend
        .transaction(mode, async (tx) => {
          tx.put('rows', '1', 0);
          tx.delete('rows', '2');
          tx.clear('rows');
          await tx.get('rows', '1');
          tx.put('rows', '4', 0);
          throw failure;
        })
        .catch((error) => error);
      expectEqual("rejects with the work's error", outcome === failure, true);
      expectEqual(`after a failed ${mode}`, await readAll(backend), [
        ['1', 1],
        ['2', 2],
        ['3', 3],
      ]);
    }
  },

  async 'isolates transactions, in the order of the calls'(backend) {
    const modes = /** @type {const} */ (['write', 'cache', 'read', 'write', 'write', 'read']);
    const counts = await Promise.all(
      modes.map((mode) =>
        backend.transaction(mode, async (tx) => {
          const count = (await tx.get('meta', 'count')) ?? 0;
          if (mode !== 'read') tx.put('meta', 'count', count + 1);
          return count;
        }),
      ),
    );
    expectEqual('the counts', counts, [0, 1, 2, 2, 3, 4]);
  },

  async 'separates tables'(backend) {
    for (const table of ['rows', 'sent', 'meta']) await putAll(backend, [['k', table]], table);
    await backend.transaction('write', async (tx) => {
      tx.clear('sent');
      tx.delete('meta', 'k');
    });
    expectEqual('the untouched table', await readAll(backend), [['k', 'rows']]);
  },

  async 'separates databases'(backend, reopen) {
    const other = await reopen('~user-1~2');
    await Promise.all([putAll(backend, [['k', 'first']]), putAll(other, [['k', 'other']])]);
    expectEqual('the other database', await readAll(other), [['k', 'other']]);
    await backend.transaction('write', async (tx) => tx.clear('rows'));
    await backend.destroy?.();
    expectEqual('the destroyed database', await readAll(await reopen('')), []);
    expectEqual('the remaining database', await readAll(await reopen('~user-1~2')), [['k', 'other']]);
  },

  async 'keeps commits across scrub and close'(backend, reopen) {
    await putAll(backend, [
      ['1', 1],
      ['2', 2],
    ]);
    await Promise.all([
      backend.transaction('cache', async (tx) => tx.delete('rows', '1')),
      backend.scrub?.(),
      putAll(backend, [['3', 3]]),
    ]);
    expectEqual('the reopened table', await readAll(await reopen('')), [
      ['2', 2],
      ['3', 3],
    ]);
  },
};

/** @param {() => Connect | Promise<Connect>} createStorage */
export function storeContract(createStorage) {
  return Object.entries(CASES).map(([name, check]) => ({
    name,
    async run() {
      const connect = await createStorage();
      const open = new Map();
      const reopen = async (/** @type {string} */ database) => {
        await open.get(database)?.close();
        open.delete(database);
        open.set(database, await connect(database));
        return open.get(database);
      };
      try {
        await check(await reopen(''), reopen);
      } finally {
        for (const backend of open.values()) await backend.close();
      }
    },
  }));
}
