import { atMostOne, invalid, list, text } from './checks.js';
import type * as pb from './generated/varve/v1/event.js';

/** One alternative of a filter: every label that it names must match, and it must name one. */
export interface FilterItem {
  source?: string;
  sourceType?: string;
  streamType?: string;
  streamId?: string;
  /** The event's type is any of these, 1 to 64. */
  types?: readonly string[];
  /** The event has all of these, at most 32. */
  tags?: readonly string[];
}

/** Selects the events that fit all parts that are set. At least one must be; a condition takes only `anyOf`. */
export interface Filter {
  /** Any of these matches, 1 to 16. */
  anyOf?: readonly FilterItem[];
  /** The event's type is none of these, at most 64. */
  exceptTypes?: readonly string[];
  /** The source begins with one of these, 1 to 16. */
  sourcePrefixes?: readonly string[];
}

/** Which events to read or follow: those of a source, those of a filter, or with neither the whole log. */
export interface Selection {
  source?: string;
  filter?: Filter;
  /** Whether an event of the type `OwnType.MISSING` may stand for expired events. Otherwise they are `EVENTS_GONE`. */
  tellMissing?: boolean;
  /** Whether a filter also selects the notices of erasures. */
  tellErasures?: boolean;
}

/** @internal */
export function toSelection(selection: Selection) {
  atMostOne(selection, 'source', 'filter');
  return {
    source: selection.source === undefined ? undefined : text('source', selection.source),
    filter: selection.filter && toFilter('filter', selection.filter),
    tellMissing: selection.tellMissing,
    tellErasures: selection.tellErasures,
  };
}

/** @internal */
export function toFilter(field: string, { anyOf, exceptTypes, sourcePrefixes }: Filter): pb.Filter {
  const items = alternatives(`${field}.anyOf`, anyOf, toItem);
  if (!exceptTypes && !sourcePrefixes) return { anyOf: items };
  const broad = { anyOf: items, exceptTypes: list(`${field}.exceptTypes`, exceptTypes ?? [], text) };
  if (!sourcePrefixes) return { anyOf: [], broad };
  return { anyOf: [], prefixed: { sourcePrefixes: list(`${field}.sourcePrefixes`, sourcePrefixes, text), of: broad } };
}

function toItem(field: string, item: FilterItem): pb.FilterItem {
  const label = (name: keyof FilterItem) => text(`${field}.${name}`, item[name] ?? '');
  return {
    source: label('source'),
    sourceType: label('sourceType'),
    streamType: label('streamType'),
    streamId: label('streamId'),
    types: alternatives(`${field}.types`, item.types, text),
    tags: list(`${field}.tags`, item.tags ?? [], text),
  };
}

/** On the wire an empty list means "any", which is the opposite of what a caller's empty list says. */
function alternatives<T, R>(
  field: string,
  values: readonly T[] | undefined,
  each: (field: string, value: T) => R,
): R[] {
  if (values?.length === 0) throw invalid(field, 'must have at least 1 entry, or be left out');
  return list(field, values ?? [], each);
}

/** @internal */
export function fromFilter(filter: pb.Filter): Filter {
  const broad = filter.prefixed?.of ?? filter.broad;
  const items = (broad ?? filter).anyOf.map((item) => ({ ...item, types: item.types.length ? item.types : undefined }));
  return {
    anyOf: items.length ? items : undefined,
    exceptTypes: broad?.exceptTypes,
    sourcePrefixes: filter.prefixed?.sourcePrefixes,
  };
}
