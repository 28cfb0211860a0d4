// Converts groups to and from the wire.
import { isDeepStrictEqual } from 'node:util';
import { DAY_MS, integer, invalid, position, text } from '../checks.js';
import { VarveError } from '../errors.js';
import { fromFilter, toFilter } from '../filter-messages.js';
import type * as pb from '../generated/varve/v1/group_service.js';
import { checkShape, SHAPES } from '../shapes.js';
import { NO_BYTES, toDuration, toMillis, toTimestamp } from '../wire.js';
import type { Group, GroupName, GroupSettings, GroupStart } from './types.js';

export function toGroupName(group: GroupName, ownLog: string): pb.GroupName {
  if (typeof group !== 'string') checkShape('group', group, SHAPES.groupName);
  const { name, log, logPrefix } =
    typeof group === 'string' ? { name: group, log: undefined, logPrefix: undefined } : group;
  return {
    name: text('group.name', name),
    log: text('group.log', log ?? (logPrefix ? '' : ownLog)),
    logPrefix: text('group.logPrefix', logPrefix ?? ''),
  };
}

export function toGroupStart(start: GroupStart): pb.GroupStart {
  if (start === 'first') return {};
  if (start === 'head') return { afterHead: true };
  if (start instanceof Date) return { afterTime: toTimestamp('start', start) };
  if (typeof start === 'bigint') return { afterPosition: position('start', start) };
  throw invalid('start', `must be 'first', 'head', a bigint or a Date, but is ${String(start)}`);
}

export function toGroup(name: pb.GroupName, settings: Partial<GroupSettings>): pb.Group {
  const duration = (field: 'timeToAnswerMs' | 'backoffMs' | 'maxBackoffMs' | 'retryParkedMs', min: number) =>
    settings[field] === undefined ? undefined : toDuration(integer(field, settings[field], min, DAY_MS));
  const count = (field: 'attempts' | 'maxBehind', max: number) =>
    settings[field] === undefined ? 0 : integer(field, settings[field], 1, max);
  return {
    name,
    filter: settings.filter && toFilter('filter', settings.filter),
    timeToAnswer: duration('timeToAnswerMs', 100),
    attempts: count('attempts', 1_000_000),
    backoff: duration('backoffMs', 0),
    maxBackoff: duration('maxBackoffMs', 0),
    maxBehind: count('maxBehind', 4096),
    retryParked: duration('retryParkedMs', settings.retryParkedMs === 0 ? 0 : 1000),
    id: NO_BYTES,
  };
}

export function fromGroup(group: pb.Group | undefined): Group {
  if (!group?.name) throw new VarveError('INTERNAL', "the node's answer has no group");
  const { name, log, logPrefix } = group.name;
  return {
    name,
    log: logPrefix ? undefined : log || 'default',
    logPrefix: logPrefix || undefined,
    filter: group.filter && fromFilter(group.filter),
    timeToAnswerMs: toMillis(group.timeToAnswer),
    attempts: group.attempts,
    backoffMs: toMillis(group.backoff),
    maxBackoffMs: toMillis(group.maxBackoff),
    maxBehind: group.maxBehind,
    retryParkedMs: toMillis(group.retryParked),
  };
}

/** Callers may share one object between `create` and a consumer, which applies no setting to an existing group. */
export function unappliedSettings(options: object, group: pb.Group): string[] {
  const { filter, ...given } = options as Partial<GroupSettings>;
  if (filter && toFilter('filter', filter).withFields)
    throw invalid('filter', 'a group cannot filter by a field index');
  if (filter && !group.filter) throw invalid('filter', 'would be ignored; pass it to groups.create');
  const settings = ['timeToAnswerMs', 'attempts', 'backoffMs', 'maxBackoffMs', 'maxBehind', 'retryParkedMs'] as const;
  const differing = settings.filter((name) => given[name] !== undefined && given[name] !== fromGroup(group)[name]);
  const sameFilter = !filter || isDeepStrictEqual(fromFilter(toFilter('filter', filter)), fromGroup(group).filter);
  return sameFilter ? differing : ['filter', ...differing];
}
