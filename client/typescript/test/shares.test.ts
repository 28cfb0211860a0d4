import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../src/generated/varve/v1/append.js';
import { Share, Timer } from '../src/index.js';
import { MockNode } from './mock-node.js';

const ADA = { user: 'ada' };
const INVALID = { code: 'INVALID_ARGUMENT' };

test('a missing or misspelled holder or access is rejected', async (context) => {
  const [, client] = await MockNode.start(context);

  for (const holder of [null, 'ada', {}, { user: undefined }, { user: 7 }, { usr: 'ada', client: 'c' }] as never[]) {
    assert.throws(() => Share.read(holder, 'p/'), INVALID);
    await assert.rejects(client.checkShare(holder, 'p/'), INVALID);
    await assert.rejects(client.listShares({ holder }).next(), INVALID);
  }
  assert.throws(() => Share.read({ ...ADA, client: 'c' } as never, 'p/'), INVALID);
  await assert.rejects(client.listShares(ADA as never).next(), /use holder/);
  for (const access of [undefined, 'none', 'append'] as never[]) {
    const deciding = client.decide((decision) => decision.hasShare(ADA, 'p/', access).then(() => []));
    await assert.rejects(deciding, { field: 'access' });
  }
});

test('a node that predates shares gives a clear error', async (context) => {
  const [node, client] = await MockNode.start(context);
  const code = ErrorCode.ERROR_CODE_INVALID_ARGUMENT;
  node.onAppend = () => ({ error: { code, field: 'append.events[1].source', message: 'an event needs a source' } });

  await assert.rejects(client.append([Timer.cancel('s', 't'), Share.read(ADA, 'p/')]), /predates shares/);
  await assert.rejects(client.checkShare(ADA, 'p/'), /predates shares/);
  await assert.rejects(client.listShares().next(), /predates shares/);
});
