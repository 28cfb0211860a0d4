// @ts-check

/**
 * @typedef {{source?: string, sourceType?: string, streamType?: string, streamId?: string, types?: string[], tags?: string[]}} FilterItem
 * @typedef {{anyOf?: FilterItem[], exceptTypes?: string[], sourcePrefixes?: string[]}} Filter
 */

/** @param {FilterItem} item */
function itemText({ source, sourceType, streamType, streamId, types = [], tags = [] }) {
  return [
    types.length > 0 ? types.join(' or ') : 'any event',
    source && `of ${source}`,
    sourceType && `of source type ${sourceType}`,
    streamType && `of stream type ${streamType}`,
    streamId && `in stream ${streamId}`,
    tags.length > 0 && `tagged ${tags.join(' and ')}`,
  ].filter(Boolean).join(' ');
}

/**
 * Describes a filter in words.
 *
 * @param {Filter} filter
 */
export function filterText({ anyOf = [], exceptTypes = [], sourcePrefixes = [] }) {
  return [
    (anyOf.length > 0 ? anyOf : [{}]).map(itemText).join('; or '),
    sourcePrefixes.length > 0 && `from sources that begin with ${sourcePrefixes.join(' or ')}`,
    exceptTypes.length > 0 && `except ${exceptTypes.join(' and ')}`,
  ].filter(Boolean).join(', ');
}
