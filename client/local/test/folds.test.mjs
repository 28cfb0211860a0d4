import assert from 'node:assert/strict';
import test from 'node:test';
import { Scope } from '../src/events/scope.js';
import { OpenRows } from '../src/replica/open-rows.js';

test('what follows a snapshot does not replace the newer events of its later pages', () => {
  const scope = new Scope('s');
  const rows = new OpenRows({}, scope);
  const follow = (event) => rows.advance({ scope, to: event.position, events: [{ source: 's', key: 'k', ...event }] });
  rows.merge(scope, [{ source: 's', key: 'k', position: 4 }]);

  for (const older of [{ position: 2 }, { position: 3, tombstone: true }]) {
    follow(older);
    assert.equal(rows.get('s', 'k')?.position, 4);
  }
  follow({ position: 5 });
  assert.equal(rows.get('s', 'k').position, 5);
});
