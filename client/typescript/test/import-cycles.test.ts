import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';

// This file runs from target/test.
const SOURCE_DIRECTORY = fileURLToPath(new URL('../../src', import.meta.url));

const sources = new Map(
  readdirSync(SOURCE_DIRECTORY, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts') && !file.startsWith('generated'))
    .map((file) => [file, readFileSync(join(SOURCE_DIRECTORY, file), 'utf8')]),
);

/** Returns one cycle for each back edge of a depth-first search. Type-only imports and re-exports count too. */
function importCycles(modules: ReadonlyMap<string, string>): string[] {
  const cycles: string[] = [];
  const visited = new Set<string>();
  const visit = (file: string, path: string[]): void => {
    if (path.includes(file)) cycles.push([...path.slice(path.indexOf(file)), file].join(' -> '));
    if (visited.has(file)) return;
    visited.add(file);
    for (const { fileName } of ts.preProcessFile(modules.get(file) ?? '').importedFiles) {
      if (fileName.startsWith('.')) visit(join(dirname(file), fileName.replace(/\.js$/, '.ts')), [...path, file]);
    }
  };
  for (const file of modules.keys()) visit(file, []);
  return cycles;
}

test('the sources have no import cycle', () => {
  assert.deepEqual(importCycles(sources), []);
});

for (const seeded of [
  "import { VarveClient } from '../client.js';",
  "import type { VarveClient } from '../client.js';",
  "export type * from '../client.js';",
  "type Client = import('../client.js').VarveClient;",
]) {
  test(`finds the cycle seeded by ${seeded}`, () => {
    const cycles = importCycles(new Map(sources).set(join('groups', 'consumer.ts'), seeded));
    assert.match(cycles.join('\n'), /consumer\.ts -> client\.ts/);
  });
}
