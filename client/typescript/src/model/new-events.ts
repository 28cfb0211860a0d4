import { withCauses } from '../causes.js';
import { VarveError } from '../errors.js';
import { type NewEvent, type RecordedEvent, toNewEvent, toRecordedEvent } from '../events.js';
import type { FilterItem } from '../filters.js';
import { RecordedEvent as WireEvent } from '../generated/varve/v1/event.js';
import type { Loaded } from './state-loader.js';

/**
 * Folds a decision's events into copies of the states that it has loaded, and refuses one that would stop later loads.
 *
 * @internal
 */
export function checkLoadable(loads: readonly Loaded<unknown>[], events: readonly NewEvent[]): void {
  if (loads.length === 0) return;
  const pending = events.map((event, index) => toPending(`append.events[${index}]`, event));
  for (const { aggregate, selected, original } of loads) {
    let own: { state: unknown } | undefined;
    for (const { field, event, isTimer, isEvent } of pending) {
      const items = selected.filter ? (selected.filter.anyOf ?? []) : [{ source: selected.source }];
      if (!isEvent || !items.some((item) => matches(item, event))) continue;
      try {
        own ??= original && (aggregate.tryCopy(original.state) as { state: unknown });
        if (own && !isTimer) own.state = aggregate.apply(own.state, event);
        else aggregate.known.typeOf(event)?.decode(event);
      } catch (error) {
        // Without a cause: a consumer would leave a NewerEventError to another instance, which would fail too.
        const message = `${field}: would stop later loads: ${withCauses(error)}`;
        throw new VarveError('INVALID_ARGUMENT', message, { field });
      }
    }
  }
}

function toPending(field: string, given: NewEvent) {
  const { timer, share, ...fields } = toNewEvent(field, given);
  const event = toRecordedEvent(WireEvent.create({ ...fields, source: timer?.source ?? fields.source }));
  return { field, event, isTimer: timer !== undefined, isEvent: !share && !timer?.cancel };
}

/** Only a node can match fields. */
function matches({ types, tags = [], fields, ...labels }: FilterItem, event: RecordedEvent): boolean {
  return (
    !fields &&
    (!types || types.includes(event.type)) &&
    tags.every((tag) => event.tags.includes(tag)) &&
    Object.entries(labels).every(([name, label]) => event[name as keyof typeof labels] === label)
  );
}
