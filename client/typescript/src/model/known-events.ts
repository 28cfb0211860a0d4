import { hasProperty, invalid, list, required } from '../checks.js';
import type { RecordedEvent } from '../events.js';
import type { Filter, FilterItem } from '../filters.js';
import { newerEvent, type ReadableEventType } from './event-type.js';

/** The event types of a reader: an aggregate, a consumer or a read model. */
export interface EventSelection<E extends ReadableEventType> {
  /** The types that it knows, each by its newest generation. */
  events: readonly E[];
  /** Types that it skips unread, by declaration or by name. Any other type needs a newer program. Default: none. */
  ignore?: readonly (ReadableEventType | string)[];
}

/** @internal */
export class KnownEvents {
  /** By current and former names. */
  readonly byName = new Map<string, ReadableEventType>();
  readonly ignored = new Set<string>();

  constructor({ events, ignore = [] }: EventSelection<ReadableEventType>, mayBeEmpty = false) {
    for (const type of list('events', events, checkDeclared))
      for (const name of type.names) {
        if ((this.byName.get(name) ?? type) !== type)
          throw invalid('events', `has two declarations of '${name}': list only the newest generation`);
        this.byName.set(name, type);
      }
    if (this.byName.size === 0 && !mayBeEmpty) throw invalid('events', 'must have at least 1 entry');
    const namesOf = (field: string, type: ReadableEventType | string) =>
      typeof type === 'string' ? [required(field, type)] : checkDeclared(field, type).names;
    for (const name of list('ignore', ignore, namesOf).flat()) {
      if (this.byName.has(name)) throw invalid('ignore', `has '${name}', which is also among the events`);
      this.ignored.add(name);
    }
  }

  /** Returns undefined if the event is ignored, and throws `NewerEventError` if it is unknown. */
  typeOf(event: RecordedEvent): ReadableEventType | undefined {
    const type = this.byName.get(event.type);
    if (type || this.ignored.has(event.type)) return type;
    throw newerEvent(
      event,
      1,
      'is of an unknown type: add it to events or ignore, or deploy the program that knows it',
    );
  }

  /** Adds the former names of a filter's types, and refuses a filter that would miss some of the events. */
  complete({ anyOf, ...rest }: Filter): Filter {
    const items = anyOf?.map((item) => {
      const unknown = item.types?.find((name) => !this.byName.has(name) && !this.ignored.has(name));
      if (unknown !== undefined)
        throw invalid('filter.types', `has '${unknown}', which is not the name of one of the aggregate's events`);
      const types = item.types?.flatMap((name) => this.byName.get(name)?.names ?? name);
      return types ? { ...item, types: [...new Set(types)] } : item;
    });
    for (const type of new Set(this.byName.values()))
      for (const generation of generationsOf(type)) this.checkTags(generation, items ?? []);
    return { ...rest, anyOf: items };
  }

  /** The names of the tags that any generation of any type declares. */
  tagNames(): string[] {
    return [...this.byName.values()].flatMap(generationsOf).flatMap(({ tags }) => Object.keys(tags as object));
  }

  private checkTags({ type, generation, tags }: ReadableEventType, items: readonly FilterItem[]): void {
    const lacking = this.tagNames().filter((name) => !Object.hasOwn(tags as object, name));
    const lacked = items
      .filter(({ types }) => !types || types.includes(type))
      .map((item) => lacking.find((name) => item.tags?.some((tag) => tag.startsWith(`${name}:`))));
    if (lacked[0] !== undefined && !lacked.includes(undefined))
      throw invalid(
        'tags',
        `generation ${generation} of '${type}' does not declare the tag '${lacked[0]}', so the state would miss its events: load an aggregate of only the tagged types, or use a field index. Declare the tag there only if no such event is stored yet`,
      );
  }
}

/** @internal */
export function generationsOf(type: ReadableEventType): ReadableEventType[] {
  return type.previous ? [type, ...generationsOf(type.previous)] : [type];
}

function checkDeclared(field: string, type: ReadableEventType): ReadableEventType {
  if (!hasProperty(type, 'decode')) throw invalid(field, 'must be a result of eventType()');
  return type;
}
