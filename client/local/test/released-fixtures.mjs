// Shared by store-released.mjs and the tests of the buffers that it has stored in released/COMMIT.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { decideAll, file, html } from './run-page.mjs';

export const RELEASES = readdirSync(new URL('released', import.meta.url), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

/** The argument of `writeBuffer` and `resumeBuffer` for a file store. */
export function fileEnvironment({ openVarve, fileStore }, directory, gateway) {
  return { openVarve, store: () => fileStore(directory), url: gateway.url, decide: () => decideAll(gateway) };
}

/** The files of a page that resumes the dump of a database, or writes a new database if that is null. */
export function pageFiles(library, database) {
  return {
    '/varve-local.js': library,
    '/database.json': () => JSON.stringify(database),
    '/released-buffer.mjs': () => file('released-buffer.mjs'),
    '/released.mjs': () => file('browser/released.mjs'),
    '/page.html': () => html('released.mjs'),
  };
}

/** Checks the result of `resumeBuffer` against the state that the release reported, and against the log. */
export function assertResumed({ offline, online }, released, gateway) {
  assert.deepEqual(offline, released);
  assert.deepEqual(offline.intents.map(({ state }) => state), ['accepted', 'refused', 'pending', 'pending', 'pending']);

  const sent = gateway.events.filter(({ clientSeq }) => clientSeq !== undefined);
  const written = ['sent-event', 'accepted', 'no', 'undecided', 'unacknowledged', 'unsent-event', 'unsent'];
  assert.deepEqual(
    sent.map(({ clientId, bufferId, clientSeq, data }) => [clientId, bufferId, clientSeq, data]),
    written.map((data, i) => [released.clientId, released.bufferId, i + 1, data]),
  );
  assert.equal(sent.at(-1).metadata.buildsOn, released.intents.at(-2).id);
  assert.deepEqual(online.intents.map(({ state }) => state), ['accepted', 'refused', 'accepted', 'accepted', 'accepted']);
  assert.deepEqual(Object.keys(online.keys).sort(), written.filter((key) => key !== 'no').sort());
}
