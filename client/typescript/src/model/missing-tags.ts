import { hasCode, VarveError } from '../errors.js';
import { readGeneration } from '../event-json.js';
import type { RecordedEvent } from '../events.js';
import type { Filter } from '../filters.js';
import type { ReadOptions } from '../read/read.js';
import type { LogState } from '../transport/log-state.js';
import { decodeFor, type ReadableEventType, type TagDeclarations, tagsOf } from './event-type.js';
import { generationsOf } from './known-events.js';
import type { Reader } from './read-warnings.js';

/** Gap markers can come before the oldest event. */
const MAX_EVENTS = 16;

type Read = (options: ReadOptions) => { events(): AsyncIterable<RecordedEvent> };

const byLog = new WeakMap<LogState, MissingTags>();

/**
 * Notices that a tag was declared after events of its type were stored in a log, so that a load by it misses them.
 *
 * @internal
 */
export class MissingTags {
  /** By the names of type and tag. */
  private readonly checked = new Set<string>();

  static of({ origin }: LogState): MissingTags {
    const missingTags = byLog.get(origin) ?? new MissingTags();
    byLog.set(origin, missingTags);
    return missingTags;
  }

  /** Checks the oldest event of each type, once for each declared tag that the filter names. It never rejects. */
  async check(types: readonly ReadableEventType[], { anyOf = [] }: Filter, read: Read, reader: Reader): Promise<void> {
    const isSelected = ({ type }: ReadableEventType, name: string) =>
      anyOf.some(
        (item) => (item.types?.includes(type) ?? true) && item.tags?.some((tag) => tag.startsWith(`${name}:`)),
      );
    for (const type of types)
      for (const name of Object.keys(type.tags as object)) {
        const key = JSON.stringify([type.type, name]);
        if (!isSelected(type, name) || this.checked.has(key)) continue;
        this.checked.add(key);
        // The token may not read that much, or the event may be unreadable.
        const event = await oldestWithout(name, type, read, reader).catch((error: unknown) => {
          if (hasCode(error, 'ABORTED') || hasCode(error, 'UNAVAILABLE')) this.checked.delete(key);
        });
        if (!event) continue;
        const message = `the '${type.type}' at position ${event.position} lacks the tag '${name}' that its type declares, so loads and erasures by that tag miss such events: use a field index instead`;
        reader.warn(new VarveError('FAILED_PRECONDITION', message, { field: `tags.${name}` }));
      }
  }
}

/** Returns the type's oldest event if it lacks a tag of this name that its own generation declares. */
async function oldestWithout(name: string, type: ReadableEventType, read: Read, reader: Reader) {
  const oldest = read({ filter: { anyOf: [{ types: type.names }] }, limit: MAX_EVENTS, tellMissing: true });
  for await (const event of oldest.events()) {
    if (!type.is(event)) continue;
    const own = generationsOf(type).find(({ generation }) => generation === readGeneration(event));
    const values = (own?.tags as TagDeclarations<unknown> | undefined)?.[name];
    if (!own || !values) return undefined;
    const expected = tagsOf(name, values, decodeFor(reader, own, { ...event, type: own.type }));
    return expected.every((tag) => event.tags.includes(tag)) ? undefined : event;
  }
  return undefined;
}
