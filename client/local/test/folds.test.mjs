import assert from 'node:assert/strict';
import test from 'node:test';
import { KeyedFold } from '../src/views/keyed-fold.js';

test('what follows a snapshot does not replace the newer events of its later pages', () => {
  const fold = new KeyedFold(false);
  fold.apply({ key: 'k', position: 4 });

  for (const older of [{ key: 'k', position: 2 }, { key: 'k', position: 3, tombstone: true }]) {
    fold.apply(older);
    assert.equal(fold.state.get('k')?.position, 4);
  }
  fold.apply({ key: 'k', position: 5 });
  assert.equal(fold.state.get('k').position, 5);
});
