import { integer, MAX_UINT32, position, text } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { GroupServiceService as Service } from '../generated/varve/v1/group_service.js';
import type { CallOptions } from '../options.js';
import { toDate } from '../wire.js';
import { Consumer } from './consumer.js';
import { fromGroup, toGroup, toGroupName, toGroupStart } from './messages.js';
import type {
  ConsumeOptions,
  CreateGroupOptions,
  Group,
  GroupDescription,
  GroupName,
  GroupStart,
  Handler,
} from './types.js';

/** The consumer groups of a cluster. A call about a group that does not exist is `GROUP_NOT_FOUND`. */
export class Groups {
  /** @internal */
  constructor(private readonly client: ClientContext) {}

  /** Makes a group. Nothing changes if it exists with the same filter and settings. */
  async create(group: GroupName, options: CreateGroupOptions = {}): Promise<Group> {
    const request = {
      group: toGroup(this.named(group), options),
      start: toGroupStart(options.start ?? 'first'),
      update: options.update ?? false,
    };
    return fromGroup((await this.client.cluster.call(Service.createGroup, request, options)).group);
  }

  /**
   * Hands the group's events to a handler until the options' signal aborts or, with `untilIdle`, none is left. Each
   * source's events come in order, one at a time, and at least once. The consumer outlasts any outage; it rejects if
   * the group is deleted, its rights end, its log is replaced, or the client is closed.
   */
  async consume(group: GroupName, handler: Handler, options: ConsumeOptions = {}): Promise<void> {
    await new Consumer(this.client, this.named(group), handler, options).run();
  }

  /** The groups that deliver the events of `log`, or without it all that the caller may use. */
  async *list(options: CallOptions & { log?: string } = {}): AsyncGenerator<Group, void> {
    const ofLog = text('log', options.log ?? '');
    let after = '';
    do {
      const page = await this.client.cluster.call(Service.listGroups, { ofLog, after }, options);
      after = page.next;
      yield* page.groups.map(fromGroup);
    } while (after);
  }

  /** How far a group is behind, who consumes, and what is parked. `parkedOffset` leaves out the first parked sources. */
  async describe(group: GroupName, options: CallOptions & { parkedOffset?: number } = {}): Promise<GroupDescription> {
    const request = {
      group: this.named(group),
      parkedOffset: integer('parkedOffset', options.parkedOffset ?? 0, 0, MAX_UINT32),
    };
    const answer = await this.client.cluster.call(Service.describeGroup, request, options);
    return {
      ...answer,
      group: fromGroup(answer.group),
      oldest: toDate(answer.oldest),
      parked: answer.parked.map((parked) => ({ ...parked, since: toDate(parked.since) })),
    };
  }

  /** Lets a group go on from an earlier or a later place. Nothing stays parked. */
  async rewind(group: GroupName, start: GroupStart, options: CallOptions = {}): Promise<void> {
    await this.client.cluster.call(
      Service.rewindGroup,
      { group: this.named(group), start: toGroupStart(start) },
      options,
    );
  }

  /** Delivers the parked `source`, or without it all parked sources, again. Returns how many were parked. */
  async resume(group: GroupName, options: CallOptions & { source?: string } = {}): Promise<bigint> {
    const source = options.source === undefined ? undefined : text('source', options.source);
    return (await this.client.cluster.call(Service.resumeSources, { group: this.named(group), source }, options))
      .resumed;
  }

  /** Gives up a parked source's events up to a version. Returns false if it is not parked at or below that version. */
  async skip(group: GroupName, upTo: { source: string; version: bigint }, options: CallOptions = {}): Promise<boolean> {
    const request = {
      group: this.named(group),
      source: text('source', upTo.source),
      upToVersion: position('version', upTo.version),
    };
    return (await this.client.cluster.call(Service.skipEvents, request, options)).skipped;
  }

  /** Removes a group with its progress and its memory of reactions. Returns whether it existed. */
  async delete(group: GroupName, options: CallOptions = {}): Promise<boolean> {
    return (await this.client.cluster.call(Service.deleteGroup, { group: this.named(group) }, options)).deleted;
  }

  private named(group: GroupName) {
    return toGroupName(group, this.client.name);
  }
}
