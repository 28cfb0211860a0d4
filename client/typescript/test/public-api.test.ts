import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { publicApi } from './public-api.js';

const FILES = {
  'package.json': '{"name":"p","type":"module","exports":{"./entry":{"types":"./api.d.ts","default":"./code.js"}}}',
  'code.js': 'export class Client {}',
  'api.d.ts': `import type { Options } from './options.js';
    export declare class Client extends Error { private secret; /** Reads. */ read(options?: Options): string; }`,
  'options.d.ts': "export interface Options { mode?: Mode; } type Mode = 'a' | 'b';",
};

function apiWith(text: string, replacement: string): string[] {
  const directory = mkdtempSync(join(tmpdir(), 'varve-api-'));
  try {
    for (const [name, content] of Object.entries(FILES)) {
      writeFileSync(join(directory, name), content.replace(text, replacement));
    }
    return publicApi(directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

const baseline = apiWith('', '');

for (const [change, text, replacement, expected] of [
  ['another return type', '): string', '): number', 'breaking'],
  ['a lost superclass', ' extends Error', '', 'breaking'],
  ['a renamed entry point', './entry', './other', 'breaking'],
  ['an export that only the code renames', 'export class Client', 'export class Other', 'breaking'],
  ['a changed member of a type that is not exported', 'mode?:', 'mode:', 'breaking'],
  ['a renamed alternative', "'b'", "'c'", 'breaking'],
  ['a new alternative', "'b'", "'b' | 'c'", 'an addition'],
  ['a new method', 'private secret;', 'close(): void;', 'an addition'],
  ['a renamed private member', 'secret', 'hidden', 'no change'],
  ['another comment', 'Reads.', 'Loads.', 'no change'],
] as const) {
  test(`${change} is ${expected}`, () => {
    const api = apiWith(text, replacement);
    const growth = api.length > baseline.length ? 'an addition' : 'no change';
    assert.equal(baseline.every((line) => api.includes(line)) ? growth : 'breaking', expected);
  });
}
