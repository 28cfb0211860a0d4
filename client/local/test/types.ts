// Type-checked, not run: what an application in TypeScript writes against varve-local.d.ts.
import { ClientKeys, dataJson, eventList, openVarve, memoryStore, fileStore, indexedDbStore, SseParser, VarveError } from 'varve-local';
import { useIntent, useIntents, useList, useSource, useStatus } from 'varve-local/react';
import type { NewEvent, SeenEvent, Source, Varve, VarveStatus } from 'varve-local';

const varve: Varve = await openVarve({ gateway: ['https://a.example', 'https://b.example'], store: memoryStore(), timing: { backoffMaxMs: 5000 }, whenRejected: ({ event }) => (event.key === undefined ? 'discard' : 'keep') });
const cells: Source<ReadonlyMap<string, SeenEvent>> = varve.source('canvas/main');
const stop: () => void = cells.onChange(({ state, pending, position, caughtUp, changed }) => {
  for (const key of changed) console.log(key, state.get(key)?.data, pending + position, caughtUp);
});
const event: NewEvent = { type: 'Painted', key: '1,1', data: { colour: 'red' }, tags: ['a'] };
const { clientSeq, saved } = await cells.append(event);
await saved;
await cells.append({ type: 'Taken', data: new Blob(['x']) });
await cells.append({ type: 'Copied', dataJson: dataJson(cells.state.get('1,1')!) ?? 'null' });
const sum = varve.source<number>('sum', { reduce: (total, e) => total + Number(e.data), initial: 0, cacheAs: 'sum-1' });
const total: number = sum.state + clientSeq;
const status: VarveStatus = varve.status;
if (status.error?.code === 'QUOTA_EXCEEDED') console.log(status.error.detail, total);
for (const rejected of varve.rejected()) await varve.discard(rejected.clientSeq);
try {
  await varve.drained();
} catch (error) {
  if (error instanceof VarveError) console.log(error.code, error.status);
}
const key: string | undefined = varve.publicKey?.x;
if (key !== undefined) await varve.signOut({ discardUnsent: true });
new SseParser({ onMessage: ({ type, data, id }) => console.log(type, data, id) }).push(new Uint8Array());
const signed: string = await (await ClientKeys.of({ extractableKeys: true, loadKeys: async () => null, saveKeys: async (keys) => keys })).sign('text');
if (signed === '') stop();
await openVarve({ store: fileStore('./buffer') });
await ClientKeys.of(fileStore('./keys'));
await openVarve({ store: indexedDbStore('other') });
const intent = await varve.intend({ type: 'SeatWanted', data: { seat: '12A' }, source: 'hall/1', key: '12A' });
const { state, reason, problem } = await varve.verdict((await varve.intend({ type: 'Paid', buildsOn: intent })).id);
if (state === 'refused') console.log(reason ?? problem?.pointer, varve.intents().length, useIntent(varve, intent.id)?.pendingMs);
varve.list('job/', { keyPrefix: 'title' }).onChange(({ state: jobs, changed }) => [...changed].map((source) => jobs.get(source)?.get('title')?.intent));
await useList(varve, 'job/').append('job/1', event);
const counted: number = useSource(varve, 's', { keyPrefix: 'a', reduce: (n: number) => n + 1, initial: 0 }).state + useStatus(varve).pending;
console.log(counted, useSource(varve, 's').state.get('k')?.data);
console.log(useIntents(varve)[0]?.state, useStatus(null).state, useSource(undefined, 's').ready);
varve.grants().onChange(({ state: grants, error }) => console.log(grants?.shares[0]?.access === 'read', error?.code));

const stock = { reduce: (sum: number) => sum + 1, initial: 0, cacheAs: 'stock' };
await openVarve({ keep: ['job/', { prefix: 'shop/', history: true }], maxSentBytes: 1e8 });
console.log(varve.source('shop/tea', eventList).state[0]?.type, useSource(varve, 'shop/tea', eventList).synced);
await varve.discard(varve.rejected().map(({ clientSeq }) => clientSeq));

const totals: ReadonlyMap<string, number> = varve.list('shop/', stock).state;
varve.list('shop/', eventList).onChange(({ state: feeds, changed }) => [...changed].map((source) => feeds.get(source)?.[0]?.id));
const hours: number | undefined = useList(varve, 'shop/', stock, [counted]).state.get('shop/tea');
console.log(totals, hours, useSource(varve, 's', stock, []).confirmed, varve.list('shop/').confirmed);

// @ts-expect-error a kept prefix takes no reducer
await openVarve({ keep: [{ prefix: 'shop/', ...stock }] });
// @ts-expect-error a list's append names the source
await varve.list('job/').append(event);
// @ts-expect-error an event needs a type
await cells.append({ key: 'k' });
// @ts-expect-error there is no such option
await openVarve({ gatway: '' });
// @ts-expect-error reduce comes with its initial state
varve.source<number>('s', { reduce: (n: number) => n });
// @ts-expect-error no such state
if (status.state === 'on-line') stop();
