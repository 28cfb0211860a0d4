// Run by NpmPackageTest in an application that has the package and React; `page.mjs` is the example of docs/local-first.md.
import test from 'node:test';
import assert from 'node:assert/strict';
import { parseHTML } from 'linkedom';
import { createElement, Fragment, StrictMode, useCallback, useEffect, useState } from 'react';
import { flushSync } from 'react-dom';
import { createRoot, hydrateRoot } from 'react-dom/client';
import { renderToString } from 'react-dom/server';
import { memoryStore, openVarve } from 'varve-local';
import { useIntent, useIntents, useList, usePrefixes, useRejected, useSource, useStatus } from 'varve-local/react';
import { eventually, FakeGateway, FAST } from './fake-gateway.mjs';
import { Hours, Seat } from './page.mjs';

const { window, document } = parseHTML('<html><body></body></html>');
Object.assign(globalThis, { window, document });

function rendering(name, run) {
  for (const [mode, Mode] of [['plain', Fragment], ['StrictMode', StrictMode]]) {
    test(`${name}, ${mode}`, async (t) => {
      const complaints = t.mock.method(console, 'error');
      const gateway = await new FakeGateway().start();
      const varve = await openVarve({ gateway: gateway.url, store: memoryStore(), timing: FAST });
      const element = document.body.appendChild(document.createElement('div'));
      const root = createRoot(element);
      const render = (component, props) => root.render(createElement(Mode, null, createElement(component, { varve, ...props })));
      const shows = (text) => eventually(`the page shows ${text}`, () => element.textContent === text);
      try {
        await run({ gateway, varve, element, render, shows });
        assert.deepEqual(complaints.mock.calls.map((call) => call.arguments), []);
      } finally {
        root.unmount();
        await varve.close();
        await gateway.stop();
      }
    });
  }
}

rendering("the manual's example takes a seat, and says why not", async ({ gateway, varve, element, render, shows }) => {
  render(Seat, { seat: '12A' });
  await shows('12A is free, online');
  element.querySelector('button').click();
  await shows('12A is wanted, online');
  await varve.drained();
  gateway.decide(gateway.undecided[0], { reason: 'sold out' });
  await shows('12A is free, online: sold out');
  gateway.append({ source: 'hall/1', type: 'SeatTaken', key: '12A' });
  varve.source('hall/1').onChange(({ state }) => state.size > 0 && varve.simulateOffline(true));
  await shows('12A is taken, offline: sold out');
});

rendering('only the source that is mounted is open, and an inline reduce does not open it anew', async ({ gateway, render, shows }) => {
  const followed = (...sources) => eventually(`${sources} are followed`, () => [...gateway.streams].flatMap((stream) => [...stream.sources]).join() === sources.join());
  const Sum = ({ varve, source }) => {
    const { state, ready } = useSource(varve, source, { reduce: (sum, { data }) => sum + data, initial: 0 }, []);
    return ready ? `${source} ${state}` : 'loading';
  };
  render(Sum, { source: 'a' });
  await followed('a');
  for (const data of [1, 2]) gateway.append({ source: 'a', type: 'T', data });
  await shows('a 3');
  assert.equal(gateway.requests.filter(({ path }) => path === '/v1/events').length, 1);
  render(Sum, { source: 'b' });
  await Promise.all([shows('b 0'), followed('b')]);
  render(() => null);
  await followed();
});

const bookHours = (gateway) => [['May', 8], ['June', 3]].forEach(([month, hours]) => gateway.append({ source: 'hours/ada', type: 'Booked', data: { month, hours } }));
const hoursIn = (month) => (sum, { data }) => (data.month === month ? sum + data.hours : sum);

for (const [what, Total] of Object.entries({
  "the manual's inline reducer": Hours,
  'a cached inline reducer': ({ varve, month }) => `${month}: ${useSource(varve, 'hours/ada', { reduce: hoursIn(month), initial: 0, cacheAs: 'hours' }, [month]).state}`,
  'a reducer with a new Date in its deps': ({ varve, month }) => `${month}: ${useSource(varve, 'hours/ada', { reduce: hoursIn(month), initial: 0, cacheAs: 'hours' }, [new Date(`${month} 1, 2027`), '\ud83d']).state}`,
  'a cached, memoized reducer': ({ varve, month }) => `${month}: ${useSource(varve, 'hours/ada', { reduce: useCallback(hoursIn(month), [month]), initial: 0, cacheAs: 'hours' }).state}`,
})) {
  rendering(`${what} follows its month`, async ({ gateway, render, shows }) => {
    bookHours(gateway);
    for (const [month, hours] of [['May', 8], ['June', 3], ['May', 8]]) {
      render(Total, { month });
      await shows(`${month}: ${hours}`);
    }
  });
}

rendering('a memoized reducer that changes in the second render is followed', async ({ gateway, varve, render, shows }) => {
  bookHours(gateway);
  await varve.source('hours/ada', { reduce: hoursIn('May'), initial: 0 }).ready;
  render(() => {
    const [month, setMonth] = useState();
    useEffect(() => setMonth('June'), []);
    return `${useSource(varve, 'hours/ada', { reduce: useCallback(hoursIn(month), [month]), initial: 0 }).state}`;
  });
  await shows('3');
});

const warnings = [];
console.warn = (message) => warnings.push(message);

rendering('an inline reducer without deps is warned of once', async ({ gateway, render, shows }) => {
  bookHours(gateway);
  const Total = ({ varve, month }) => `${month}: ${useSource(varve, 'hours/ada', { reduce: hoursIn(month), initial: 0 }).state}`;
  for (const month of ['May', 'June', 'July']) {
    render(Total, { month });
    await shows(`${month}: 8`);
  }
  await eventually('it warns', () => warnings.length > 0);
  assert.deepEqual(warnings.map((message) => message.includes('as for useMemo')), [true]);
});

rendering('an object in deps that is new in each render causes no endless renders', async ({ gateway, render, shows }) => {
  bookHours(gateway);
  render(({ varve }) => `${useSource(varve, 'hours/ada', { reduce: hoursIn('May'), initial: 0 }, [{}]).state}`);
  await shows('8');
});

rendering('a list with a reducer makes a new state only for the source that changed', async ({ gateway, render, shows }) => {
  const states = [];
  render(({ varve }) => {
    states.push(useList(varve, 'job/', { reduce: ({ n }) => ({ n: n + 1 }), initial: { n: 0 } }, []).state);
    return [...states.at(-1)].map(([source, { n }]) => `${source}:${n}`).join();
  });
  for (const source of ['job/b', 'job/a']) gateway.append({ source, type: 'T' });
  await shows('job/a:1,job/b:1');
  const before = states.at(-1);
  gateway.append({ source: 'job/b', type: 'T' });
  await shows('job/a:1,job/b:2');
  assert.deepEqual([states.at(-1).get('job/a') === before.get('job/a'), before.get('job/b')], [true, { n: 1 }]);
});

rendering('a list makes new Maps for the sources that changed, and a child can append at once', async ({ gateway, render, shows }) => {
  const states = [];
  const Child = ({ append }) => useEffect(() => void append('job/a', { type: 'T', key: 'k' }), [append]);
  const Jobs = ({ varve }) => {
    const { state, append } = useList(varve, 'job/');
    states.push(state);
    return [[...state].map(([source, keys]) => `${source}:${[...keys.values()].filter((event) => event.version).length}`).join(), createElement(Child, { append, key: 1 })];
  };
  render(Jobs);
  await shows('job/a:1');
  gateway.append({ source: 'job/b', type: 'T', key: 'k' });
  await shows('job/a:1,job/b:1');
  const before = states.at(-1);
  gateway.append({ source: 'job/b', type: 'T', key: 'other' });
  await shows('job/a:1,job/b:2');
  assert.equal(states.at(-1).get('job/a'), before.get('job/a'));
  assert.equal(before.get('job/b').size, 1);
});

rendering('syncedAt advances without a render', async ({ gateway, render, shows }) => {
  gateway.heartbeatMs = 10;
  const rendered = [];
  render(({ varve }) => {
    rendered.push(useSource(varve, 's'));
    return `${rendered.at(-1).caughtUp}`;
  });
  await shows('true');
  const [{ syncedAt }, count] = [rendered.at(-1), rendered.length];
  await eventually('it advances', () => rendered.at(-1).syncedAt > syncedAt);
  assert.equal(rendered.length, count);
});

rendering('rendering on a server opens nothing', async ({ varve }) => {
  const unopened = { ...varve, source: () => assert.fail('a source was opened') };
  assert.match(renderToString(createElement(Seat, { varve: unopened, seat: '1A' })), /Loading/);
});

rendering('useIntents follows intents until they are forgotten', async ({ gateway, varve, render, shows }) => {
  render(() => `[${useIntents(varve).map(({ type, state }) => `${type} ${state}`)}]`);
  await shows('[]');
  const { id } = await varve.intend({ type: 'A' });
  await varve.intend({ type: 'B' });
  await shows('[A pending,B pending]');
  await varve.drained();
  gateway.decide(gateway.undecided[0], { reason: 'no' });
  await shows('[A refused,B pending]');
  await varve.forget(id);
  await shows('[B pending]');
});

rendering('an append renders before its event handler returns, as a controlled input needs', async ({ element, render, shows }) => {
  let source;
  render(({ varve }) => `${(source = useSource(varve, 's')).ready} ${source.state.get('k')?.data}`);
  await shows('true undefined');
  flushSync(() => ['a', 'ab'].forEach((data) => source.append({ type: 'T', key: 'k', data })));
  assert.equal(element.textContent, 'true ab');
});

rendering('hooks are empty after a sign-out, and can still mount', async ({ varve, render, shows }) => {
  await varve.append([{ source: 's', type: 'T', key: 'k' }]);
  render(() => `${useSource(varve, 's').state.size}`);
  await shows('1');
  await varve.signOut({ discardUnsent: true });
  await shows('0');
  render(() => `${useList(varve, 's').ready} ${usePrefixes(varve).length}`);
  await shows('false 0');
});

rendering('hooks follow shares and rejections', async ({ gateway, varve, render, shows }) => {
  gateway.granted = [];
  render(() => `${usePrefixes(varve, 'p/').map(({ prefix }) => prefix)} ${useRejected(varve).length}`);
  gateway.setShares('p/1/', 'q/');
  await shows('p/1/ 0');
  gateway.setShares('p/2/');
  await varve.append([{ source: 'p/1/a', type: 'T' }]);
  await shows('p/2/ 1');
});

rendering('every render has what is already known, the first too', async ({ gateway, varve, render, shows }) => {
  gateway.setShares('job/');
  gateway.append({ source: 'job/a', type: 'T', key: 'k' });
  render(() => `${usePrefixes(varve, 'job/').length} ${useList(varve, 'job/').state.size}`);
  await shows('1 1');
  const renders = new Set();
  render(() => {
    const { ready, state, position } = useSource(varve, 'job/a');
    renders.add(`${usePrefixes(varve, 'job/').length} ${ready} ${state.size}`);
    return `at ${position}`;
  });
  await shows('at 1');
  gateway.append({ source: 'job/a', type: 'T', key: 'k' });
  await shows('at 2');
  assert.deepEqual([...renders], ['1 true 1']);
});

function AllHooks({ varve, id }) {
  const count = useSource(varve, 'job/a', { reduce: (n) => n + 1, initial: 0 });
  const values = [useSource(varve, 'job/a').ready, count.state, useList(varve, 'job/').state.size];
  return [...values, useStatus(varve).state, useIntents(varve).length, useIntent(varve, id)?.state].join();
}

rendering('HTML rendered without a varve hydrates with one', async ({ varve }) => {
  varve.simulateOffline(true);
  const { id } = await varve.intend({ type: 'T', source: 'job/a', key: 'k' });
  const element = document.createElement('div');
  element.innerHTML = renderToString(createElement(AllHooks, { varve: null, id }));
  assert.equal(element.textContent, 'false,0,0,syncing,0,');
  const mismatches = [];
  const root = hydrateRoot(element, createElement(AllHooks, { varve, id }), { onRecoverableError: (error) => mismatches.push(error) });
  await eventually('the page shows the buffer', () => element.textContent === 'true,1,1,offline,1,pending');
  root.unmount();
  assert.deepEqual(mismatches, []);
});

rendering('hooks follow a varve that comes and goes', async ({ gateway, varve, render, shows }) => {
  gateway.append({ source: 'job/a', type: 'T', key: 'k' });
  for (const current of [undefined, varve, null]) {
    render(AllHooks, { varve: current });
    await shows(current ? 'true,1,1,online,0,' : 'false,0,0,syncing,0,');
  }
});

test('append rejects without a varve', async () => {
  let source;
  renderToString(createElement(() => void (source = useSource(null, 's'))));
  await assert.rejects(source.append({ type: 'T' }), { name: 'VarveError', code: 'CLOSED' });
});
