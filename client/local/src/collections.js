// @ts-check

/**
 * Binary search: the number of leading items for which `isBefore` holds.
 * @template T
 * @param {T[]} items
 * @param {(item: T) => boolean} isBefore
 */
function partitionPoint(items, isBefore) {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(items[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * @template K, V
 * @param {Map<K, V>} map
 * @param {K} key
 * @param {() => NoInfer<V>} create
 */
function getOrCreate(map, key, create) {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = create()));
  return value;
}

/**
 * @template K, V
 * @param {Iterable<V>} items
 * @param {(item: V) => K} keyOf
 */
function groupBy(items, keyOf) {
  /** @type {Map<K, V[]>} */
  const groups = new Map();
  for (const item of items) getOrCreate(groups, keyOf(item), () => []).push(item);
  return groups;
}

/**
 * Closes and removes the values whose keys are no longer wanted.
 * @type {(open: Map<string, {close: () => void}>, wanted: {has: (key: string) => boolean}) => void}
 */
const closeUnwanted = (open, wanted) => {
  for (const [key, value] of open) {
    if (wanted.has(key)) continue;
    open.delete(key);
    value.close();
  }
};

export { partitionPoint, getOrCreate, groupBy, closeUnwanted };
