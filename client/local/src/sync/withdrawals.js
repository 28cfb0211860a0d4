// @ts-check
import { isUnder, Scope } from '../events/scope.js';
/** @import { Intents } from '../intents/intents.js' */
/** @import { Replica } from '../replica/replica.js' */
/** @import { WriteQueue } from '../replica/write-queue.js' */
/** @import { Store } from '../store/store.js' */
/** @import { Tab } from '../tabs/tab.js' */
/** @import { Grants } from './grants.js' */

/**
 * Deletes what no grant or share covers any more.
 * @param {{store: Store, tab: Tab, grants: Grants, intents: Intents, writes: WriteQueue, replica: Replica}} deps
 * @param {string[]} first the readable prefixes, as just fetched
 * @param {string | null} logIdentity
 */
async function deleteWithdrawn({ store, tab, grants, intents, writes, replica }, first, logIdentity) {
  if (first.includes('')) return;
  // Another tab may have an older login, so only the leader deletes.
  const { leads } = tab;
  if (leads) writes.migrate();
  if (leads) await writes.flush(({ scope }) => !isUnder(first, scope.name));
  const stored = leads ? (await store.replica.coverage([new Scope('', true)])).scopes : [];
  const suspects = [...stored, ...replica.all.flatMap(({ loadedScopes }) => loadedScopes)].filter(
    ({ name }) => !isUnder(first, name),
  );
  if (suspects.length === 0) return;
  // The first answer may be older than the share under which those were stored.
  const readable = await grants.fetch();
  const ids = [...new Set(suspects.filter(({ name }) => !isUnder(readable, name)).map(({ id }) => id))];
  if (ids.length === 0) return;
  if (!leads || !tab.leads) return tab.emit({ t: 'withdrawn', scopes: ids, readable });
  await store.replica.withdraw(logIdentity, ids.map(Scope.of), readable);
  intents.cached(({ source = '' }) => !isUnder(readable, source), Infinity);
  tab.publish({ t: 'withdrawn', scopes: ids, readable });
}

export { deleteWithdrawn };
