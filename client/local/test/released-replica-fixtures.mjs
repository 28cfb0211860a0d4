// The gateway's side of released-replica.mjs, and the expected results.
import assert from 'node:assert/strict';

const set = (source, data) => ({ source, type: 'Set', key: 'k', data });
const unit = (key, second, state = '') => [`p/1/x ${key}=1${state}`, `p/1/y ${key}=${second}${state}`];

function prepare(gateway, { shares, invalid, events }) {
  gateway.granted = ['counter'];
  gateway.setShares(...shares);
  gateway.refuse = ({ data }) => (data === invalid ? { status: 400, code: 'INVALID_ARGUMENT' } : null);
  for (const event of events) gateway.append(event);
}

/** Prepares the gateway for `writeReplica`. */
export function seedReplica(gateway) {
  prepare(gateway, { shares: ['p/1/', 'p/2/'], invalid: 'bad', events: [set('p/1/a', 'old'), set('p/2/a', 'old'), set('counter', 1), set('counter', 2)] });
  // An open stream would deliver the unit whose response is to be lost.
  const { refuse } = gateway;
  gateway.refuse = (event) => {
    if (event.key === 'unacknowledged') gateway.cutStreams();
    return refuse(event);
  };
}

/** While the device was offline, others wrote and a share was withdrawn. The rejected unit would commit if it were sent again. */
export function changeReplica(gateway) {
  prepare(gateway, { shares: ['p/1/'], invalid: 'late', events: [set('p/1/b', 'new'), set('counter', 4)] });
}

/** Checks the result of `resumeReplica` against the state that the release reported, and against the log. */
export function assertReplicaResumed({ offline, online }, released, gateway) {
  const unchanged = ['p/1/a k=old', ...unit('invalid', 'bad', ' rejected'), ...unit('sent', 2)];
  assert.deepEqual(offline, released);
  assert.deepEqual(offline, {
    rows: [...unchanged, 'p/2/a k=old', ...unit('unacknowledged', 2, ' pending'), ...unit('unsent', 2, ' pending'), ...unit('unsent-invalid', 'late', ' pending')].sort(),
    sum: 3,
    folded: [],
    shares: ['p/1/', 'p/2/'],
    rejected: [1, 2],
  });

  // Only event 10 is invalid, so the rejection of 9 shows that the store has kept them as a unit.
  assert.deepEqual(online, {
    rows: [...unchanged, 'p/1/b k=new', ...unit('unacknowledged', 2), ...unit('unsent', 2), ...unit('unsent-invalid', 'late', ' rejected')].sort(),
    sum: 7,
    folded: [4],
    shares: ['p/1/'],
    rejected: [1, 2, 9, 10],
  });
  assert.deepEqual(gateway.events.flatMap(({ clientSeq }) => clientSeq ?? []), [3, 4, 5, 6, 7, 8]);
  assert.ok(!gateway.requests.some(({ text }) => text.includes('unitNeedsNewerClient')), 'the guard against older tabs is not sent');
  assert.deepEqual(gateway.requests.filter(({ path, parameters }) => path === '/v1/latest' && parameters.under === 'p/1/'), [], 'the replica is not downloaded again');
}
