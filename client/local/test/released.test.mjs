import { cpSync } from 'node:fs';
import * as library from '../target/varve-local.js';
import { SAMPLES } from './released-buffer.mjs';
import { fileEnvironment, STORED } from './released-fixtures.mjs';
import { file } from './run-page.mjs';
import { scenario } from './scenario.mjs';

for (const { commit, prefix, outcome, prepare, check } of STORED) {
  scenario(`the file store of ${commit} opens intact and ${outcome}`, async (gateway, open, root) => {
    const { log, state } = JSON.parse(file(`released/${commit}/${prefix}file-store.json`));
    gateway.load(log);
    prepare?.(gateway);
    cpSync(new URL(`released/${commit}/${prefix}file-store`, import.meta.url), root, { recursive: true });
    check(await SAMPLES[prefix].resume(fileEnvironment(library, root, gateway)), state, gateway);
  });
}
