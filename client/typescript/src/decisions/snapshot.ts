import { OwnType } from '../events.js';
import type { DecisionLog } from './types.js';

/**
 * Returns a view of the log whose reads all end at one position: the head at the first of them. Shares cannot be read
 * as of a position, and stay current.
 *
 * @internal
 */
export function snapshotOf(log: DecisionLog): DecisionLog {
  let asked: Promise<bigint> | undefined;
  const position = () => (asked ??= log.head());
  return {
    ...log,

    read(options) {
      const read = log.read(options);
      let head: bigint | undefined;
      return {
        get head() {
          return head;
        },
        get removals() {
          return read.removals;
        },
        async *events() {
          head = await position();
          for await (const event of read.events()) {
            // A gap marker has the position of its last event.
            if (event.position > head && event.type !== OwnType.MISSING) return;
            yield event;
          }
        },
      };
    },

    async source(source) {
      const head = await position();
      const current = await log.source(source);
      if (current.lastPosition <= head) return current;
      const backward = { source, fromPosition: head, backward: true, limit: 1, tellMissing: true };
      let last;
      // Position 0 would mean the last event.
      if (head > 0n) for await (const event of log.read(backward).events()) last = event;
      return { version: last?.version ?? 0n, lastPosition: last?.position ?? 0n };
    },
  };
}
