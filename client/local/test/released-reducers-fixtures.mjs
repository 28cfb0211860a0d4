// The gateway's side of released-reducers.mjs, and the expected results.
import assert from 'node:assert/strict';

function add(gateway, source, ...amounts) {
  for (const data of amounts) gateway.append({ source, type: 'Added', data });
}

/** While the device was offline, others wrote, an event was erased, and a share was withdrawn. */
export function changeReducers(gateway) {
  gateway.granted = [];
  gateway.setShares('p/1/');
  add(gateway, 'p/1/unviewed', 8);
  add(gateway, 'p/1/new', 9);
  gateway.erase(1);
}

/** Checks the result of `resumeReducers`, and that the log has each own event once. */
export function assertReducersResumed({ offline, online, restarted }, released, gateway) {
  const unchanged = { viewed: 'p/1/viewed 3 = 1+2', own: 'p/1/own 30 = 10+20' };
  assert.deepEqual(offline, [unchanged.viewed, 'p/1/unviewed 7 = 3+4', 'p/1/erased 11 = 5+6', unchanged.own, 'p/1/new 0 = ', 'p/2/withdrawn 7 = 7']);
  assert.deepEqual(online, [unchanged.viewed, 'p/1/unviewed 15 = 3+4+8', 'p/1/erased 6 = 6', unchanged.own, 'p/1/new 9 = 9', 'p/2/withdrawn 0 = ']);
  assert.deepEqual(restarted, online);
  assert.deepEqual(gateway.events.filter(({ clientSeq }) => clientSeq).map(({ data }) => data), [10, 20]);
}
