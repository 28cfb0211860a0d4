import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eventually, FAST } from './fake-gateway.mjs';
import { journalIn, scenario } from './scenario.mjs';

const OFTEN = { timing: { ...FAST, expiryCheckMs: 20 } };
const VIEWS = {
  source: [(varve) => varve.source('s/1'), (state) => [...state.keys()]],
  list: [(varve) => varve.list('s/'), (state) => [...(state.get('s/1')?.keys() ?? [])]],
  reduction: [(varve) => varve.source('s/1', { reduce: (keys, { key }) => [...keys, key], initial: [], cacheAs: 'keys' }), (state) => state],
};

const put = (gateway, key, source = 's/1') => gateway.append({ source, type: 'T', key });
const notice = (gateway, source) => gateway.append({ source, type: '_varve/ErasureNotice', data: { versions: [], positions: [], upToVersion: 1 } });
const requests = (gateway, paths) => gateway.requests.filter(({ path }) => paths.test(path)).length;

async function threeChecks(gateway) {
  const before = requests(gateway, /source/);
  await eventually('three checks', () => requests(gateway, /source/) >= before + 3);
}

for (const [kind, [openView, keysOf]] of Object.entries(VIEWS)) {
  /** Expires the first of two cached keys; `trigger` may return another view to look at. */
  const dropsKey = (when, options, trigger) => scenario(`a ${kind} drops an expired key ${when}`, async (gateway, open, root) => {
    const journal = () => journalIn(join(root, 'a'));
    const position = put(gateway, 'secret');
    put(gateway, 'stays');
    const varve = await open('a', options);
    const first = openView(varve);
    await eventually('cached and followed', () => journal().includes('secret') && gateway.streams.size > 0);
    gateway.expire(position);
    const view = (await trigger(gateway, varve, open)) ?? first;
    await eventually('one key is shown', () => keysOf(view.state).join() === 'stays');
    await eventually('one key is cached', () => /^(?!.*secret).*stays/s.test(journal()));
  });

  dropsKey('while connected', OFTEN, () => {});
  dropsKey('when it reconnects', {}, (gateway) => gateway.cutStreams());
  dropsKey('at a notice with upToVersion', {}, (gateway) => void notice(gateway, 's/1'));
  dropsKey('at its next start', {}, async (gateway, varve, open) => {
    await varve.close();
    return openView(await open('a'));
  });

  scenario(`a ${kind} is not reloaded when superseded events expire`, async (gateway, open) => {
    const [old, , superseded] = ['old', 'a', 'b', 'b'].map((key) => put(gateway, key));
    gateway.expire(old);
    await openView(await open('a', OFTEN)).ready;
    await eventually('followed', () => gateway.streams.size > 0);
    const loads = requests(gateway, /latest|events/);
    gateway.expire(superseded);
    await threeChecks(gateway);
    assert.equal(requests(gateway, /latest|events/), loads);
  });
}

scenario('a list drops the sources of all pages, and no others', async (gateway, open) => {
  gateway.pageEvents = 1;
  const positions = ['s/4', 's/3', 's/2', 's/1'].map((source) => put(gateway, 'k', source));
  const list = (await open('a')).list('s/');
  await eventually('followed', () => gateway.streams.size > 0);
  notice(gateway, 's/2');
  for (const position of positions.slice(0, 2)) gateway.expire(position);
  gateway.cutStreams();
  await eventually('one is left', () => [...list.state.keys()].join() === 's/1');
});

scenario('a notice with upToVersion removes the data of the intents decided in its source', async (gateway, open) => {
  const varve = await open('a');
  await varve.list('s/').ready;
  for (const source of ['s/1', 's/2']) {
    const { id } = await varve.intend({ type: 'Take', data: source, source, key: 'k' });
    await varve.drained();
    gateway.decide(gateway.undecided[0], [{ source, type: 'Taken', key: 'k' }]);
    await varve.verdict(id);
  }
  notice(gateway, 's/1');
  await eventually('the first has no data', () => varve.intents().map(({ data }) => data).join() === ',s/2');
});
