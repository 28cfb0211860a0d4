// @ts-check
// Warnings from the nodes' metrics, beside the findings of varve doctor.

const DAY_SECONDS = 86_400;

/**
 * @typedef {object} NodeFigures
 * @property {string} address
 * @property {boolean} reachable
 * @property {boolean} ready
 * @property {Record<string, number>} subscribers
 * @property {string} [id]
 * @property {string} [error]
 * @property {string} [version]
 * @property {number} [freeBytes]
 * @property {number} [diskBytes]
 * @property {number} [storeBytes]
 * @property {number} [syncP99Ms]
 * @property {number} [startedSeconds]
 * @property {number} [lastBackupSeconds]
 * @property {number} [certificateEndSeconds]
 */

/**
 * @param {NodeFigures} node
 * @param {number} nowSeconds
 */
function* ofNode(node, nowSeconds) {
  const name = node.id || node.address;
  if (!node.reachable) {
    yield [`${name} tells no figures (${node.error}).`, 'Start the node. If it runs, check the gateway’s setting "admin".'];
    return;
  }
  if ((node.freeBytes ?? Infinity) < 0.15 * (node.diskBytes ?? 0)) {
    yield [`The disk of ${name} is more than 85 % full.`, 'Enlarge it: appends are refused when no majority has room.'];
  }
  if ((node.syncP99Ms ?? 0) > 100) {
    yield [`The disk of ${name} takes more than 100 ms for some syncs.`, 'Give the node a faster disk, or one of its own.'];
  }
  if (node.certificateEndSeconds && node.certificateEndSeconds < nowSeconds + 14 * DAY_SECONDS) {
    yield [`The certificate of ${name} has less than two weeks left.`, 'Replace its files; the node need not restart.'];
  }
  for (const [subscriber, lag] of Object.entries(node.subscribers)) {
    if (lag > 10_000) yield [`${subscriber} is far behind on ${name}.`, 'If it does not catch up, make its handler faster or its filter narrower.'];
  }
}

/**
 * Pairs of what is wrong and what to do.
 *
 * @param {NodeFigures[]} nodes
 * @param {number} nowSeconds by the gateway's clock
 */
export function warnings(nodes, nowSeconds) {
  const all = nodes.flatMap((node) => [...ofNode(node, nowSeconds)]);
  const answering = nodes.filter((node) => node.reachable);
  if (answering.length > 0 && answering.every((node) => (node.lastBackupSeconds ?? 0) < nowSeconds - 2 * DAY_SECONDS)) {
    all.push(['There is no backup of the last two days.', 'Run "varve backup TARGET" on a schedule.']);
  }
  return all;
}
