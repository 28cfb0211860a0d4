// @ts-check
import { isRemovedBy } from '../events/own-types.js';
import { NOT_LOADED } from './coverage.js';
import { chunksKey, removeFromHistory } from './stored-history.js';
import { deleteRecords, recordsOf } from './tables.js';
/** @import { Expired } from '../events/own-types.js' */
/** @import { StoreTransaction } from '../varve-local.js' */

/**
 * The key of a source's last applied expiry, which spares later starts from reading the source for it again.
 * @param {string} source
 */
const expiryKey = (source) => `${source}\0\0expired`;

/**
 * Whether an expiry was applied before a time. A later one may have missed a page that was on its way.
 * @type {(tx: StoreTransaction, expired: Expired, before?: number) => Promise<boolean>}
 */
const isApplied = async (tx, { source, upToVersion }, before = Infinity) => {
  const applied = await tx.get('reducerData', expiryKey(source));
  return applied?.upToVersion >= upToVersion && applied.at <= before;
};

/**
 * Resolves with whether it deleted anything.
 * @type {(tx: StoreTransaction, expired: Expired) => Promise<boolean>}
 */
const applyExpiry = async (tx, expired) => {
  const { source, upToVersion } = expired;
  let hadAny = await deleteRecords(tx, 'rows', `${source}\0`, isRemovedBy(expired));
  hadAny = (await removeFromHistory(tx, source, expired)) || hadAny;
  for (const reducer of await recordsOf(tx, 'reducers', `${source}\0`)) {
    const firstVersion = (await tx.get('reducerData', reducer.key))?.firstVersion;
    if (!firstVersion || firstVersion > upToVersion) continue;
    tx.put('reducers', reducer.key, { ...reducer, position: NOT_LOADED });
    tx.delete('reducerData', reducer.key);
    hadAny = true;
  }
  const rest = await Promise.all([
    tx.scan('rows', `${source}\0`, undefined, 1),
    tx.scan('reducerData', chunksKey(source), undefined, 1),
  ]);
  if (rest.flat().length > 0) tx.put('reducerData', expiryKey(source), { upToVersion, at: Date.now() });
  else tx.delete('reducerData', expiryKey(source));
  return hadAny;
};

export { isApplied, applyExpiry };
