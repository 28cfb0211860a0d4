import assert from 'node:assert/strict';
import test from 'node:test';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Scope } from '../src/events/scope.js';
import { fileStore, openVarve } from '../target/varve-local.js';
import { FakeGateway, FAST } from './fake-gateway.mjs';

/** A test with a fake gateway, and `open(folder, options)` for clients whose buffers are in folders below `root`. */
export function scenario(name, run) {
  test(name, { timeout: 120_000 }, async () => {
    const gateway = await new FakeGateway().start();
    const root = mkdtempSync(join(tmpdir(), 'varve-scenario-'));
    const opened = [];
    const open = async (folder, options) => {
      opened.push(await openVarve({ gateway: gateway.url, store: fileStore(join(root, folder)), timing: FAST, ...options }));
      return opened.at(-1);
    };
    try {
      await run(gateway, open, root);
    } finally {
      await Promise.all(opened.map((varve) => varve.close()));
      await gateway.stop();
      rmSync(root, { recursive: true, force: true });
    }
  });
}

/** The text of a buffer's journal; empty while it is being replaced. */
export function journalIn(folder) {
  try {
    return readdirSync(folder).filter((file) => file.startsWith('journal')).map((file) => readFileSync(join(folder, file), 'utf8')).join();
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
    return '';
  }
}

/** Options for a client that has no network. */
export const OFFLINE = { fetch: () => Promise.reject(new Error('no network')) };

/** A reducer's state of the stored history of a source; undefined without a complete one. */
export async function foldStored(store, source, reducer) {
  const result = await store.histories.fold({ part: new Scope(source), reducer, onError: assert.ifError, wants: () => true });
  return result && (result.folds.get(source)?.state ?? reducer.initial);
}

/** The library with some of its code replaced, as by a seeded bug. Each change is a text or pattern, and its replacement. */
export function libraryWith(...changes) {
  let source = readFileSync(new URL('../target/varve-local.js', import.meta.url), 'utf8');
  for (const [right, wrong] of changes) {
    assert.notEqual(source.replace(right, wrong), source, `this code has changed: ${right}`);
    source = source.replace(right, wrong);
  }
  return import(`data:text/javascript;base64,${Buffer.from(source).toString('base64')}`);
}
