import { ConflictError } from '../errors.js';
import { OwnType, type RecordedEvent } from '../events.js';
import { fromFilter } from '../filter-messages.js';
import type { Append } from '../generated/varve/v1/append.js';
import type { ReadOptions } from '../read/read.js';
import type { Condition, FailedCondition } from './types.js';

type Reader = (options: ReadOptions) => AsyncIterable<RecordedEvent>;

/**
 * Looks through an append's concurrency scopes, which take the log too long to check, and advances them to `head`.
 * Throws a `ConflictError` if an event matches.
 *
 * @param given the caller's conditions, only for that error: the caller may have changed them since
 */
export async function narrowScopes(
  append: Append,
  given: readonly Condition[],
  head: bigint,
  read: Reader,
): Promise<void> {
  const failed: FailedCondition[] = [];
  for (const [index, condition] of given.entries()) {
    const scope = append.conditions[index]?.concurrencyScope;
    const after = scope?.after ?? 0n;
    if (!scope?.filter || after >= head) continue;
    // Advancing past the drop of an index would hide from the log that the caller has read another index of that name.
    if (scope.filter.withFields && after > 0n) continue;
    const filter = fromFilter(scope.filter);
    const first = await firstMatch(read, { filter, fromPosition: after + 1n });
    if (first) {
      const { position, source, type } = (await firstMatch(read, { filter, backward: true })) ?? first;
      failed.push({ index, condition, foundVersion: 0n, newest: { position, source, type } });
    }
    scope.after = head;
  }
  if (failed.length > 0) throw new ConflictError(failed);
}

/** Passes over what has expired, as a scope does. */
async function firstMatch(read: Reader, options: ReadOptions): Promise<RecordedEvent | undefined> {
  for await (const event of read({ ...options, tellMissing: true })) {
    if (event.type !== OwnType.MISSING) return event;
  }
  return undefined;
}
