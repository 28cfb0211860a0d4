import type { Appended } from '../append/types.js';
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

/** Returns the state after the events, if any has matched and the state can be cached. */
function fold<S>(load: Loaded<S>, pending: readonly ReturnType<typeof toPending>[]): Entry<S> | undefined {
  const { aggregate, selected, original } = load;
  const items = selected.filter ? (selected.filter.anyOf ?? []) : [{ source: selected.source }];
  let own: { state: S } | undefined;
  let { reached } = load;
  for (const { field, event, isTimer, isEvent } of pending) {
    if (!isEvent || !items.some((item) => matches(item, event))) continue;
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
function matches({ types, tags = [], fields, ...labels }: FilterItem, event: RecordedEvent): boolean {
  return (
    !fields &&
    (!types || types.includes(event.type)) &&
    tags.every((tag) => event.tags.includes(tag)) &&
    Object.entries(labels).every(([name, label]) => event[name as keyof typeof labels] === label)
  );
}
