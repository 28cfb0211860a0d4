import { atMostOne, invalid, list, text } from './checks.js';
import type { Filter, FilterItem, Selection } from './filters.js';
import type * as pb from './generated/varve/v1/event.js';
import { checkShape, SHAPES } from './shapes.js';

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
export function toFilter(field: string, filter: Filter): pb.Filter {
  checkShape(field, filter, SHAPES.filter);
  const { anyOf, exceptTypes, sourcePrefixes } = filter;
  const items = alternatives(`${field}.anyOf`, anyOf, toItem);
  if (!exceptTypes && !sourcePrefixes) return { anyOf: items };
  const broad = { anyOf: items, exceptTypes: list(`${field}.exceptTypes`, exceptTypes ?? [], text) };
  if (!sourcePrefixes) return { anyOf: [], broad };
  return {
    anyOf: [],
    prefixed: { sourcePrefixes: alternatives(`${field}.sourcePrefixes`, sourcePrefixes, text), of: broad },
  };
}

/**
 * Validates and copies a filter for later use, since its owner may change it meanwhile.
 *
 * @internal
 */
export function copyFilter(filter: Filter): Filter {
  toFilter('filter', filter);
  return JSON.parse(JSON.stringify(filter, [...SHAPES.filter.known, ...SHAPES.filterItem.known])) as Filter;
}

function toItem(field: string, item: FilterItem): pb.FilterItem {
  checkShape(field, item, SHAPES.filterItem);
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
