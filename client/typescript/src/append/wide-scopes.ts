import { ConflictError } from '../errors.js';
import { OwnType, type RecordedEvent } from '../events.js';
import type { CallOptions } from '../options.js';
import type { ReadOptions } from '../read/read.js';
import type { Condition, FailedCondition } from './types.js';

interface LogReader {
  head(options: CallOptions): Promise<bigint>;
  read(options: ReadOptions): AsyncIterable<RecordedEvent>;
}

/**
 * Looks through concurrency scopes that take the log too long to check. Returns conditions that check exactly the same
 * from the head on. Throws a `ConflictError` if an event matches.
 */
export async function narrowScopes(
  log: LogReader,
  conditions: readonly Condition[],
  options: CallOptions,
): Promise<Condition[]> {
  const head = await log.head(options);
  const narrowed = [...conditions];
  const failed: FailedCondition[] = [];
  for (const [index, condition] of conditions.entries()) {
    if (!('filter' in condition) || condition.after >= head) continue;
    const { filter, after } = condition;
    const first = await firstMatch(log, { ...options, filter, fromPosition: after + 1n });
    if (first) {
      const { position, source, type } = (await firstMatch(log, { ...options, filter, backward: true })) ?? first;
      failed.push({ index, condition, foundVersion: 0n, newest: { position, source, type } });
    }
    narrowed[index] = { filter, after: head };
  }
  if (failed.length > 0) throw new ConflictError(failed);
  return narrowed;
}

/** Passes over what has expired, as a scope does. */
async function firstMatch(log: LogReader, options: ReadOptions): Promise<RecordedEvent | undefined> {
  for await (const event of log.read({ ...options, tellMissing: true })) {
    if (event.type !== OwnType.MISSING) return event;
  }
  return undefined;
}
