import { isDeepStrictEqual } from 'node:util';
import { invalid } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { VarveError } from '../errors.js';
import { OwnType, type RecordedEvent, SYSTEM_SOURCE } from '../events.js';
import type { Filter } from '../filters.js';
import { isDeclaredEvent, type ReadableEventType } from '../model/event-type.js';
import { TypedHandlers } from '../model/typed-handlers.js';
import type { DispatchOptions } from './handler-dispatch.js';
import type { CommandContext, ConsumeOptions, Group, HandleOptions, Handler, HandlerContext } from './types.js';

/** By client, the group and the handled types of each typed consumer that is running. */
const runningIn = new WeakMap<ClientContext, Set<{ group: object; types: string[] }>>();

/** Runs typed handlers on a group's raw events. */
export class TypedConsumer<E extends ReadableEventType> {
  readonly handlers: TypedHandlers<[CommandContext]>;

  constructor(
    private readonly client: ClientContext,
    private readonly group: string,
    private readonly options: HandleOptions<E>,
  ) {
    this.handlers = new TypedHandlers(options);
  }

  readonly handle = async (
    event: RecordedEvent,
    context: HandlerContext,
    instead?: HandleOptions<E>['onFieldsErased'],
  ): Promise<void> => {
    if (event.type === OwnType.ERASED || SYSTEM_SOURCE.test(event.source)) return;
    const call = this.handlers.callFor(event, this.client.cluster, instead);
    const [result] = [await call?.(context as CommandContext)].flat();
    if (typeof result === 'function' || isDeclaredEvent(result))
      throw new TypeError("a handler's events or command must go to its context's append or decide, not be returned");
  };

  /** Refuses other handlers in the group, because each consumer would acknowledge the other's events. */
  async runAlone(group: object, run: () => Promise<void>): Promise<void> {
    const others = runningIn.get(this.client) ?? new Set();
    const own = { group, types: this.handlers.names(true).sort() };
    if ([...others].some((other) => isDeepStrictEqual(other.group, group) && !isDeepStrictEqual(other, own))) {
      const problem = 'is running with other handlers, and each would get only some events: give each its own group';
      throw new VarveError('FAILED_PRECONDITION', `the group ${this.group} ${problem}`);
    }
    runningIn.set(this.client, others.add(own));
    await run().finally(() => others.delete(own));
  }

  /** The options of the raw consumer, whose contexts take commands too. */
  consumeOptions(): DispatchOptions {
    const onMissing: Handler = ({ position }, { log }) => {
      const message = `events up to position ${position} of the log ${log} expired before the group ${this.group} handled them`;
      this.client.cluster.warn(new VarveError('EVENTS_GONE', message));
    };
    const own = this.options as ConsumeOptions;
    const { onFieldsErased } = this.options;
    return {
      ...own,
      onErased: own.onErased ?? (() => undefined),
      onMissing: own.onMissing ?? onMissing,
      onFieldsErased: onFieldsErased && ((event, context) => this.handle(event, context, onFieldsErased)),
      handles: (event) => this.handlers.handles(event),
    };
  }

  /** Refuses an existing group that would not deliver all events of the handlers. */
  checkFilter({ filter }: Group): void {
    if (filter && !this.isCoveredBy(filter))
      throw invalid(
        'sources',
        `the group ${this.group} exists with the filter ${JSON.stringify(filter)}, which omits events that this consumer handles: widen it first, with 'varve group update --filter'`,
      );
    const { sources } = this.handlers;
    if (sources.length === 0 || isDeepStrictEqual(filter?.sourcePrefixes?.toSorted(), sources)) return;
    const message = `the group ${this.group} has a wider filter, so its handlers get other sources too`;
    this.client.cluster.warn(new VarveError('FAILED_PRECONDITION', message, { field: 'sources' }));
  }

  private isCoveredBy({ sourcePrefixes, exceptTypes = [], anyOf }: Filter): boolean {
    const { sources } = this.handlers;
    const hasSource = (source: string) => sourcePrefixes?.some((prefix) => source.startsWith(prefix)) ?? true;
    const hasType = (name: string) =>
      !exceptTypes.includes(name) &&
      (anyOf?.some(({ types, tags, ...labels }) => types?.includes(name) && !tags?.length && isEmpty(labels)) ?? true);
    return (sources.length > 0 ? sources : ['']).every(hasSource) && this.handlers.names(true).every(hasType);
  }
}

function isEmpty(labels: object): boolean {
  return Object.keys(labels).length === 0;
}
