// The gateway's side of released-history.mjs, and the expected results.
import assert from 'node:assert/strict';

/** All events of a source have one key, so a replica without a history would have only the newest. */
const add = (gateway, name, data) => gateway.append({ source: `shop/${name}`, type: 'Added', key: 'k', data });

/** Prepares the gateway for `writeHistory`. Its small pages give each source several chunks. */
export function seedHistory(gateway) {
  gateway.pageEvents = 2;
  for (const [name, data] of [['erased', 1], ['tea', 2], ['unviewed', 3], ['tea', 4], ['erased', 5], ['unviewed', 6], ['tea', 7]]) add(gateway, name, data);
}

/** While the device was offline, others wrote, and an event that is not its key's newest was erased. */
export function changeHistory(gateway) {
  gateway.erase(1);
  add(gateway, 'tea', 8);
  add(gateway, 'new', 9);
}

/** Checks the result of `resumeHistory`, and that the log has each own event once. */
export function assertHistoryResumed({ offline, online, restarted }, released, gateway) {
  const unchanged = ['shop/own 30 = 10+20', 'shop/unviewed 9 = 3+6'];
  assert.deepEqual(offline, {
    lines: ['shop/tea 13 = 2+4+7', 'shop/erased 6 = 1+5', ...unchanged, 'shop/new 0 = '],
    synced: true,
    // The cached states are confirmed from the whole history.
    folded: [1, 2, 3, 4, 5, 6, 7, 10, 20],
  });
  assert.deepEqual(online, ['shop/tea 21 = 2+4+7+8', 'shop/erased 5 = 5', ...unchanged, 'shop/new 9 = 9']);
  assert.deepEqual(restarted, online);
  assert.deepEqual(gateway.events.filter(({ clientSeq }) => clientSeq).map(({ data }) => data), [10, 20]);
  const downloads = gateway.requests.filter(({ path, parameters }) => path === '/v1/latest' || (parameters.prefix === 'shop/' && Number(parameters.after) < 8));
  assert.deepEqual(downloads, [], 'the history continues after the eight events that it has');
}
