import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

// This file runs from target/test.
const PACKAGE = fileURLToPath(new URL('../..', import.meta.url));
const PROGRAM = `import { VarveError } from 'varve-client';
  void import('varve-client').then((imported) => console.log(imported.VarveError === VarveError));`;

test('a CommonJS project type-checks, and loads the same classes as an ES module', (context) => {
  const cwd = mkdtempSync(join(tmpdir(), 'varve-commonjs-'));
  context.after(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(PACKAGE, join(cwd, 'node_modules/varve-client'));
  symlinkSync(join(PACKAGE, 'node_modules/@types'), join(cwd, 'node_modules/@types'));
  writeFileSync(join(cwd, 'main.cts'), PROGRAM);
  function node(...words: string[]): string {
    const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd, encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
    return stdout;
  }

  for (const module of ['commonjs --moduleResolution node10 --ignoreDeprecations 6.0 --skipLibCheck', 'node16'])
    node(
      join(PACKAGE, 'node_modules/typescript/bin/tsc6'),
      ...`--strict --types node --lib es2022 --module ${module} main.cts`.split(' '),
    );

  assert.equal(node('main.cjs'), 'true\n');
});
