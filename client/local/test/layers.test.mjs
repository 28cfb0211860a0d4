import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import test from 'node:test';

const SOURCES = new URL('../src/', import.meta.url);

/** Each folder may import those before it, also for types. Views and sync meet only in the replica. */
const LAYERS = [['events'], ['store'], ['tabs'], ['login'], ['intents'], ['outbox'], ['replica'], ['views', 'sync']];
const UTILITIES = /^(collections|encoding|errors|limits|listeners|runtime|task-queue|varve-local|waiting)\.js$/;

test('folders import only lower folders and utilities', () => {
  const folders = readdirSync(SOURCES).filter((name) => !name.includes('.'));
  assert.deepEqual(folders, LAYERS.flat().sort());
  for (const folder of folders) {
    const lower = LAYERS.slice(0, LAYERS.findIndex((layer) => layer.includes(folder))).flat();
    for (const file of readdirSync(new URL(folder, SOURCES))) {
      for (const [, imported] of readFileSync(new URL(`${folder}/${file}`, SOURCES), 'utf8').matchAll(/'\.\.\/([^/']+)/g)) {
        assert.ok(lower.includes(imported) || UTILITIES.test(imported), `${folder}/${file} imports ${imported}`);
      }
    }
  }
});
