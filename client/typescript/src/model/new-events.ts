import type { Appended, Condition } from '../append/types.js';
import { withCauses } from '../causes.js';
import { VarveError } from '../errors.js';
import { type NewEvent, type RecordedEvent, toNewEvent, toRecordedEvent } from '../events.js';
import type { FilterItem } from '../filters.js';
import { RecordedEvent as WireEvent } from '../generated/varve/v1/event.js';
import type { Entry } from './state-cache.js';
import type { Loaded } from './state-loader.js';

/**
 * Folds a decision's events into copies of the states that it has loaded, and refuses one that would stop later loads.
 * Returns the function that caches those copies once the events have committed.
 *
 * @internal
 */
export function foldNewEvents(
  loads: readonly Loaded<unknown>[],
  events: readonly NewEvent[],
): (appended: Appended) => void {
  const pending = loads.length === 0 ? [] : events.map((event, index) => toPending(`append.events[${index}]`, event));
  const folded = loads.map((load) => ({ load, after: fold(load, pending) }));
  return ({ replayed, doneBefore, versions }) => {
    // A replayed append may be an earlier attempt's, with other events.
    if (replayed || doneBefore) return;
    for (const { load, after } of folded) {
      const { source } = load.selected;
      load.committed(source !== undefined && versions.get(source) === after?.reached ? after : undefined);
    }
  };
}

/**
 * Whether the events may change what a condition is about.
 *
 * @internal
 */
export function mayChange(events: readonly NewEvent[], condition: Condition): boolean {
  const items = 'filter' in condition ? (condition.filter.anyOf ?? []) : [{ source: condition.source }];
  return events
    .map((event, index) => toPending(`append.events[${index}]`, event))
    .some(({ event }) => items.some((item) => matchesLabels(item, event)));
}

/** Returns the state after the events, if any has matched and the state can be cached. */
function fold<S>(load: Loaded<S>, pending: readonly ReturnType<typeof toPending>[]): Entry<S> | undefined {
  const { aggregate, selected, original } = load;
  const items: readonly FilterItem[] = selected.filter ? (selected.filter.anyOf ?? []) : [{ source: selected.source }];
  let own: { state: S } | undefined;
  let { reached } = load;
  for (const { field, event, isTimer, isEvent } of pending) {
    if (!isEvent || !items.some((item) => !item.fields && matchesLabels(item, event))) continue;
    try {
      own ??= original && (aggregate.tryCopy(original.state) as { state: S });
      if (own && !isTimer) own.state = aggregate.apply(own.state, event);
      else aggregate.known.typeOf(event)?.decode(event);
    } catch (error) {
      // Without a cause: a consumer would leave a NewerEventError to another instance, which would fail too.
      const message = `${field}: would stop later loads: ${withCauses(error)}`;
      throw new VarveError('INVALID_ARGUMENT', message, { field });
    }
    if (!isTimer) reached++;
  }
  return own && 'state' in aggregate.tryCopy(own.state) ? { state: own.state, reached } : undefined;
}

function toPending(field: string, given: NewEvent) {
  const { timer, share, ...fields } = toNewEvent(field, given);
  const event = toRecordedEvent(WireEvent.create({ ...fields, source: timer?.source ?? fields.source }));
  return { field, event, isTimer: timer !== undefined, isEvent: !share && !timer?.cancel };
}

/** Only a node can match fields. */
function matchesLabels({ types, tags = [], ...labels }: FilterItem, event: RecordedEvent): boolean {
  return (
    (!types || types.includes(event.type)) &&
    tags.every((tag) => event.tags.includes(tag)) &&
    Object.entries(labels).every(([name, label]) => name === 'fields' || event[name as keyof RecordedEvent] === label)
  );
}
