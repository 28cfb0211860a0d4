import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { publicApi } from './public-api.js';

const FILES = {
  'package.json': '{"name":"p","type":"module","exports":{"./entry":{"types":"./api.d.ts","default":"./code.js"}}}',
  'code.js': 'export class Client {}',
  'api.d.ts': `import type { Options, Result } from './options.js';
    export declare class Client extends Error { private secret; /** Reads. */ read(options?: Options): string;
      last: Result; }`,
  'options.d.ts': `export interface Options { mode?: Mode; store?: Store; parent?: Handle; } type Mode = 'a' | 'b';
    interface Store { save(change: Change): void; } type Change = 'put' | 'delete';
    /** @sealed */
    interface Handle { stop(): void; }
    export interface Result { state: State; } type State = 'open' | 'closed';`,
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
  ['a new alternative of an option', "'b'", "'b' | 'c'", 'an addition'],
  ['a new alternative of a result', "'closed'", "'closed' | 'lost'", 'breaking'],
  ["a new alternative of a callback's argument", "'delete'", "'delete' | 'clear'", 'breaking'],
  ['a new required option', 'mode?: Mode;', 'mode?: Mode; size: number;', 'breaking'],
  ['a new optional option', 'mode?: Mode;', 'mode?: Mode; size?: number;', 'an addition'],
  ['a new method that applications must implement', 'save(', 'clear(): void; save(', 'breaking'],
  ['a new method of a sealed interface', 'stop(', 'pause(): void; stop(', 'an addition'],
  ['a new member of a result', 'state: State;', 'state: State; size: number;', 'an addition'],
  ['a new method', 'private secret;', 'close(): void;', 'an addition'],
  ['a renamed private member', 'secret', 'hidden', 'no change'],
  ['a deprecation', 'Reads.', '@deprecated', 'no change'],
  ['another comment', 'Reads.', 'Loads.', 'no change'],
] as const) {
  test(`${change} is ${expected}`, () => {
    const api = apiWith(text, replacement);
    const growth = api.length > baseline.length ? 'an addition' : 'no change';
    assert.equal(baseline.every((line) => api.includes(line)) ? growth : 'breaking', expected);
  });
}
