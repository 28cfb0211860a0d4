import { cpSync } from 'node:fs';
import * as library from '../target/varve-local.js';
import { resumeBuffer } from './released-buffer.mjs';
import { assertResumed, fileEnvironment, RELEASES } from './released-fixtures.mjs';
import { file } from './run-page.mjs';
import { scenario } from './scenario.mjs';

for (const commit of RELEASES) {
  scenario(`the file store of ${commit} opens intact and sends its events and intents once`, async (gateway, open, root) => {
    const { log, state } = JSON.parse(file(`released/${commit}/file-store.json`));
    gateway.load(log);
    cpSync(new URL(`released/${commit}/file-store`, import.meta.url), root, { recursive: true });
    assertResumed(await resumeBuffer(fileEnvironment(library, root, gateway)), state, gateway);
  });
}
