// node store-released.mjs COMMIT: stores file stores, and SQLite and IndexedDB databases, written by that release's
// varve-local.js, in released/COMMIT. Needs a release from 0.9 on, Chromium, and a JDK for `jar`.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { fileURLToPath } from 'node:url';
import { FakeGateway } from './fake-gateway.mjs';
import { SAMPLES } from './released-buffer.mjs';
import { eraseFields, seedFields } from './released-fields-fixtures.mjs';
import { fileEnvironment, pageFiles, seedLists, sqliteEnvironment } from './released-fixtures.mjs';
import { seedHistory } from './released-history-fixtures.mjs';
import { seedReplica } from './released-replica-fixtures.mjs';
import { cutLog, overwriteOwn } from './released-restore-fixtures.mjs';
import { runPage } from './run-page.mjs';

const LIBRARY = 'io/varve/gateway/static/varve-local.js';
const here = fileURLToPath(new URL('.', import.meta.url));

function libraryOf(release) {
  const jar = readdirSync(join(release, 'lib')).find((name) => name.startsWith('varve-gateway-http-'));
  const cwd = mkdtempSync(join(tmpdir(), 'varve-library-'));
  try {
    execFileSync('jar', ['xf', join(release, 'lib', jar), LIBRARY], { cwd });
    return readFileSync(join(cwd, LIBRARY));
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

assert.equal(process.argv.length, 3, 'usage: node store-released.mjs COMMIT');
const release = execFileSync(join(here, '../../../tests/released/build'), [process.argv[2]], { encoding: 'utf8' }).trim();
const source = libraryOf(release);
const directory = join(here, 'released', basename(release));
const save = (name, value) => writeFileSync(join(directory, name), `${JSON.stringify(value)}\n`);
mkdirSync(directory);

const library = await import(`data:text/javascript;base64,${source.toString('base64')}`);
// The gateway's state at the start of each sample, and the change that the sample asks for halfway.
const samples = [
  [''],
  ['lists-', seedLists],
  ['replica-', seedReplica],
  ['history-', seedHistory],
  ['fields-', seedFields, eraseFields],
  ['cut-', undefined, cutLog],
  ['overwritten-', undefined, overwriteOwn],
];
for (const [prefix, prepare, meanwhile] of samples) {
  const write = async (name, environmentOf) => {
    const gateway = await new FakeGateway().start();
    prepare?.(gateway);
    const state = await SAMPLES[prefix].write({ ...environmentOf(gateway), meanwhile: () => meanwhile(gateway) });
    await gateway.stop();
    save(`${prefix}${name}.json`, { state, log: gateway.dump() });
  };
  await write('file-store', (gateway) => fileEnvironment(library, join(directory, `${prefix}file-store`), gateway));
  const db = new DatabaseSync(join(directory, `${prefix}sqlite.db`));
  await write('sqlite', (gateway) => sqliteEnvironment(library, db, gateway));
  db.close();
  rmSync(join(directory, `${prefix}sqlite.db-journal`), { force: true }); // empty

  const page = await runPage({ files: pageFiles(() => source, prefix, null), prepare, meanwhile });
  assert.equal(page.lines.at(-1), 'END');
  save(`${prefix}indexed-db.json`, { ...JSON.parse(page.lines[0]), log: page.gateway.dump() });
}
