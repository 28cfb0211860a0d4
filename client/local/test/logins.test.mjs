import assert from 'node:assert/strict';
import { memoryStore } from '../target/varve-local.js';
import { eventually } from './fake-gateway.mjs';
import { browserOf } from './fake-tabs.mjs';
import { scenario } from './scenario.mjs';

const EVENT = { type: 'Set', key: 'k' };
const login = (seconds, ...prefixes) => `e30.${Buffer.from(JSON.stringify({ sub: 'user', exp: Date.now() / 1000 + seconds, prefixes })).toString('base64url')}.x`;

scenario('a denied request is retried with the current login, and waits while there is none', async (gateway, open) => {
  gateway.granted = [];
  let token = login(600, 'old/');
  const varve = await open('a', { token: () => token, user: 'user' });
  await eventually('online', () => varve.status.state === 'online');
  token = undefined;
  const source = varve.source('new/1');
  await source.append(EVENT);
  await eventually('the push waits', () => varve.status.state === 'offline' && varve.status.error.code === 'LOGIN_FAILED');
  token = login(600, 'new/');
  await varve.drained();
  await eventually('it is read back', () => source.state.get('k').version === 1);
});

for (const [problem, old] of Object.entries({ 'has expired': login(-1, 'p/'), 'is gone': undefined, 'lacks the project': login(600) })) {
  scenario(`a tab with a newer login takes over from one whose login ${problem}`, async (gateway, open) => {
    gateway.granted = [];
    const [tab, fresh] = [browserOf(memoryStore()), login(900, 'p/')];
    const first = await open('a', { ...tab(), token: () => old, user: 'user' });
    await eventually('the old tab leads', () => first.status.leader);
    const second = await open('a', { ...tab(), token: () => fresh, user: 'user' });
    await second.append([{ source: 'p/1', ...EVENT }]);
    await second.drained();
    assert.deepEqual([gateway.head, second.status.leader], [1, true]);
  });
}

scenario("a sign-out empties the other tabs' views, and shows in their status", async (gateway, open) => {
  gateway.append({ source: 's', ...EVENT });
  const tab = browserOf(memoryStore());
  const [first, second] = [await open('a', tab()), await open('a', tab())];
  const [source, seen] = [first.source('s'), {}];
  await source.ready;
  source.onChange(({ state }) => (seen.size = state.size));
  first.onStatus(({ error }) => (seen.code = error?.code));
  await second.signOut();
  await eventually('both listeners are called', () => seen.size === 0 && seen.code === 'SIGNED_OUT');
});
