// A tab of the previous release beside one of this build. The released library comes from the Git history.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { MemoryBackend } from '../src/store/memory-store.js';
import * as current from '../target/varve-local.js';
import { eventually, FAST } from './fake-gateway.mjs';
import './fake-tabs.mjs';
import { scenario } from './scenario.mjs';

const ITEMS = { reduce: (items, { data }) => [...items, data], initial: [], cacheAs: 'items' };

function releasedLibrary(directory) {
  const cwd = fileURLToPath(new URL('../../..', import.meta.url));
  const commit = readFileSync(join(cwd, 'tests/released/previous'), 'utf8').trim();
  execFileSync('tar', ['-x', '-C', directory], { input: execFileSync('git', ['archive', commit, 'package.json', 'client/local/src'], { cwd }) });
  return import(pathToFileURL(join(directory, 'client/local/src/index.js')));
}

for (const leader of ['the release', 'this build']) {
  scenario(`a released tab and one of this build stay right through an erasure, an expiry and a cut, if ${leader} leads`, async (gateway, _open, root) => {
    const [backend, name, released] = [new MemoryBackend(), randomUUID(), await releasedLibrary(root)];
    const options = { gateway: gateway.url, name, keep: [{ prefix: 'shop/', history: true }], timing: { ...FAST, expiryCheckMs: 20 } };
    const tabs = new Map();
    for (const library of leader === 'the release' ? [released, current] : [current, released])
      tabs.set(library, await library.openVarve({ ...options, store: Object.assign(library.customStore(() => backend), { shared: true }) }));
    const stored = () => JSON.stringify([...backend.tables.values()].map(({ records }) => [...records]));
    try {
      const views = [...tabs.values()].map((tab) => tab.source('shop/tea', ITEMS));
      const list = tabs.get(current).list('shop/', ITEMS);
      const allShow = (text) => eventually(`all show ${text}`, () => list.confirmed && [...views.map(({ state }) => state), list.state.get('shop/tea')].every((state) => String(state) === text));
      const [expired, erased] = ['old', 'secret'].map((data) => gateway.append({ source: 'shop/tea', type: 'T', data }));
      for (const [i, view] of views.entries()) await view.append({ type: 'T', data: i });
      await allShow('old,secret,0,1');
      gateway.erase(erased);
      await allShow('old,0,1');
      gateway.expire(expired);
      await allShow('0,1');
      await eventually('the store has neither', () => !/"(old|secret)"/.test(stored()));

      gateway.cut(3);
      const varve = tabs.get(current);
      await eventually('the cut is noticed', () => varve.logIdentity === gateway.logIdentity && varve.status.rejected === 1);
      await varve.discard(varve.rejected().map(({ clientSeq }) => clientSeq));
      await allShow('0');
      assert.equal(gateway.head, 3);
    } finally {
      await Promise.all([...tabs.values()].map((tab) => tab.close()));
    }
  });
}
