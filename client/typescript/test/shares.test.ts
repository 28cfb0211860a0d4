import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Share } from '../src/index.js';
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
