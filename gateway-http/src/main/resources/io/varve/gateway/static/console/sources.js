// @ts-check
// What is asked about sources from more than one place.

/**
 * Whether a source of exactly this name has events; false also when this client may not know.
 *
 * @param {{get: (path: string, query: object, options: {signal: AbortSignal | undefined}) => Promise<{version: number}>}} api
 * @param {string} name
 * @param {AbortSignal} [signal]
 */
export async function isSource(api, name, signal) {
  try {
    return (await api.get('source', { source: name }, { signal })).version > 0;
  } catch {
    return false;
  }
}
