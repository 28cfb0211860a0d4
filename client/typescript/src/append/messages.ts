// Converts appends and their answers to and from the wire.
import { atMostOne, hasProperty, invalid, list, position, text, uuid } from '../checks.js';
import { ConflictError } from '../errors.js';
import { type NewEvent, toNewEvent } from '../events.js';
import { toFilter } from '../filter-messages.js';
import type * as pb from '../generated/varve/v1/append.js';
import { type Condition as WireCondition, Existence } from '../generated/varve/v1/event.js';
import { withToJSON } from '../json.js';
import { checkShape, SHAPES } from '../shapes.js';
import type { LogState } from '../transport/log-state.js';
import { toMillis } from '../wire.js';
import { withOrigin } from './origins.js';
import type { Appended, AppendId, AppendOptions, Condition } from './types.js';

export function toAppend(
  events: NewEvent | readonly NewEvent[],
  options: AppendOptions,
  reaction?: pb.Reaction,
): pb.Append {
  return {
    events: list('append.events', Array.isArray(events) ? (events as NewEvent[]) : [events as NewEvent], toNewEvent),
    conditions: list('append.conditions', options.conditions ?? [], toCondition),
    appendId: options.appendId && toAppendId(options.appendId),
    reaction,
  };
}

export function toAppendId({ id, knownPosition }: AppendId): pb.AppendId {
  return { id: uuid('appendId.id', id), knownPosition: position('appendId.knownPosition', knownPosition) };
}

function toCondition(field: string, condition: Condition): WireCondition {
  checkShape(field, condition, hasProperty(condition, 'filter') ? SHAPES.scopeCondition : SHAPES.versionCondition);
  atMostOne(condition as Record<string, unknown>, 'version', 'exists', 'filter');
  if ('filter' in condition) {
    const filter = toFilter(`${field}.filter`, condition.filter);
    return { concurrencyScope: { filter, after: position(`${field}.after`, condition.after) } };
  }
  const source = text(`${field}.source`, condition.source);
  if (!('exists' in condition)) {
    return { expectedVersion: { source, exactly: position(`${field}.version`, condition.version) } };
  }
  if (typeof condition.exists !== 'boolean') throw invalid(`${field}.exists`, 'must be true or false');
  const existence = condition.exists ? Existence.EXISTENCE_MUST_EXIST : Existence.EXISTENCE_MUST_NOT_EXIST;
  return { expectedVersion: { source, existence } };
}

/** About how many bytes a message takes on the wire. Encoding it to find out would double the work. */
export function sizeOf(value: unknown): number {
  if (typeof value === 'string') return value === '' ? 0 : 4 + Buffer.byteLength(value);
  if (typeof value !== 'object' || value === null) return value ? 10 : 0;
  if (value instanceof Uint8Array) return 4 + value.length;
  let size = 4;
  for (const part of Object.values(value)) size += sizeOf(part);
  return size;
}

export function toAppended(appended: pb.Appended, { name, identity }: LogState): Appended {
  const result = withToJSON({
    firstPosition: appended.firstPosition,
    lastPosition: appended.lastPosition,
    versions: new Map(appended.versions.map(({ source, version }) => [source, version])),
    recorded: new Date(toMillis(appended.recorded)),
    replayed: appended.replayed,
    uncompared: appended.uncompared,
    doneBefore: appended.doneBefore,
    ...(appended.causeErased && { causeErased: true as const }),
  });
  return withOrigin(result, { log: name, identity });
}

/** Undefined if the conflict names a condition that the append does not have. */
export function toConflict({ failed }: pb.Conflict, conditions: readonly Condition[]): ConflictError | undefined {
  if (failed.some(({ index }) => index >= conditions.length)) return undefined;
  return new ConflictError(
    failed.map(({ index, foundVersion, newest }) => ({
      index,
      condition: conditions[index] as Condition,
      foundVersion,
      newest,
    })),
  );
}
