// TEST CODE: node chromium.mjs [chromium | webkit]. Runs browser/page.mjs in that browser, once on a secure page and once on
// one that is not, against the fake gateway. Exits 0 only if all of it held; 77 if there is no such browser.
import assert from 'node:assert/strict';
import { pageFiles, STORED } from './released-fixtures.mjs';
import { file, html, runPage } from './run-page.mjs';

const BROWSER = process.argv[2] ?? 'chromium';
const released = JSON.parse(file('released/database.json'));
const FILES = {
  '/varve-local.js': () => file('../target/varve-local.js'),
  '/store-contract.mjs': () => file('store-contract.mjs'),
  ...Object.fromEntries(['/src/events/scope.js', '/src/events/own-types.js'].map((path) => [path, () => file(`..${path}`)])),
  '/released.json': () => JSON.stringify({ ...released, jwk: JSON.parse(file('released/key.json')) }),
  '/page.mjs': () => file('browser/page.mjs'),
  '/frame.mjs': () => file('browser/frame.mjs'),
  '/page.html': () => html('page.mjs'),
  '/frame.html': () => html('frame.mjs'),
};

// The gateway starts with the log that the stored buffer of the first release was written for.
const run = (host) => runPage({ program: BROWSER, host, files: FILES, log: released.log });

try {
  const secure = await run('localhost');
  assert.deepEqual(secure.lines, ['ok 17 tests of the store', 'ok 3 freezes, 3 entries', 'ok the first release', 'ok three tabs, one buffer', 'ok another tab takes over', 'ok offline in all tabs', 'ok intents in all tabs', 'ok a list in another tab', 'END']);
  assert.deepEqual(secure.gateway.events.flatMap((e) => e.clientSeq ?? []), [1, 2, 3, 4, 5, ...Array.from({ length: 126 }, (_, i) => i + 1)]);
  // Browsers do not count this form of the loopback address as a secure context.
  const insecure = await run('[::ffff:127.0.0.1]');
  assert.deepEqual(insecure.lines, ['ok insecure-context INSECURE_CONTEXT INSECURE_CONTEXT true', 'END']);
  for (const { commit, prefix, prepare, check } of STORED) {
    const { database, log, state } = JSON.parse(file(`released/${commit}/${prefix}indexed-db.json`));
    const { lines, gateway } = await runPage({ program: BROWSER, files: pageFiles(FILES['/varve-local.js'], prefix, database), log, prepare });
    assert.equal(lines.at(-1), 'END');
    check(JSON.parse(lines[0]), state, gateway);
  }
  console.log('all of it held');
  process.exit(0);
} catch (error) {
  console.error(error);
  process.exit(error.code === 'ENOENT' ? 77 : 1);
}
