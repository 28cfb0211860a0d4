import type { ClientContext } from '../client-context.js';
import { hasCode, VarveError } from '../errors.js';
import { OwnType } from '../events.js';
import type { Filter } from '../filters.js';
import { isRetriable } from '../transport/failure.js';
import type { Checkpoint } from './checkpoints.js';

/**
 * Returns why checkpoints may have passed an event of these types, or undefined if they have not.
 *
 * @internal
 */
export async function findPassed(
  client: ClientContext,
  checkpoints: ReadonlyMap<string, Checkpoint>,
  { sourcePrefixes }: Filter = {},
  types: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const [name, { identity, position }] of checkpoints) {
    if (position <= 0n) continue;
    const log = client.log(name);
    try {
      for (const type of types) {
        const filter = { sourcePrefixes, anyOf: [{ types: [type] }] };
        const options = { filter, fromPosition: position, backward: true, limit: 1, tellMissing: true, signal };
        let found;
        for await (const event of log.read(options)) found = event;
        if (found?.type === OwnType.MISSING) return `expired events of the log ${name} may have had the type '${type}'`;
        if (found) return `it has skipped a '${type}' at position ${found.position} of the log ${name}`;
      }
      if (log.identity !== identity) return `the log ${name} was restored or replaced`;
    } catch (error) {
      if (!(error instanceof VarveError) || isRetriable(error) || signal.aborted) throw error;
      // A rebuild would not have the events of a dropped log either.
      if (!hasCode(error, 'LOG_NOT_FOUND')) return `the log ${name} cannot be checked: ${error.message}`;
    }
  }
  return undefined;
}
