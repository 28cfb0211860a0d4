import { integer, MAX_UINT32, position, text } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { VarveError } from '../errors.js';
import { ClusterServiceService } from '../generated/varve/v1/cluster_service.js';
import { GroupServiceService as Service } from '../generated/varve/v1/group_service.js';
import type { CallOptions } from '../options.js';
import { checkShape, type Shape, SHAPES } from '../shapes.js';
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
  UpdateGroupOptions,
} from './types.js';

const RETRY_PARKED_LEVEL = 5;

/** The consumer groups of a cluster. A call about a group that does not exist is `GROUP_NOT_FOUND`. */
export class Groups {
  /** @internal */
  constructor(private readonly client: ClientContext) {}

  /** Makes a group. Nothing changes if it exists with the same filter and settings. */
  async create(group: GroupName, options: CreateGroupOptions = {}): Promise<Group> {
    const request = {
      group: toGroup(this.named(group, options, SHAPES.createGroup), options),
      start: toGroupStart(options.start ?? 'first'),
      update: options.update ?? false,
    };
    await this.checkFormatLevel(options);
    return fromGroup((await this.client.cluster.call(Service.createGroup, request, options)).group);
  }

  /** Changes the given settings, and keeps the others. Running consumers adopt them. `UNIMPLEMENTED` on older nodes. */
  async update(group: GroupName, options: UpdateGroupOptions): Promise<Group> {
    const request = { group: toGroup(this.named(group, options, SHAPES.updateGroup), options) };
    return fromGroup((await this.client.cluster.call(Service.updateGroup, request, options)).group);
  }

  /**
   * Hands the group's events to a handler until the options' signal aborts or, with `untilIdle`, none is left. Each
   * source's events come in order, one at a time, and at least once. The consumer outlasts any outage; it rejects if
   * the group is deleted, its rights end, its log is replaced, the client is closed, or more than `concurrency` + 64
   * timed-out handlers are still running.
   */
  async consume(group: GroupName, handler: Handler, options: ConsumeOptions = {}): Promise<void> {
    await new Consumer(this.client, this.named(group, options, SHAPES.consume), handler, options).run();
  }

  /** The groups that deliver the events of `log`, or without it all that the caller may use. */
  async *list(options: CallOptions & { log?: string } = {}): AsyncGenerator<Group, void> {
    checkShape('options', options, SHAPES.listGroups);
    const ofLog = text('log', options.log ?? '');
    let after = '';
    do {
      const page = await this.client.cluster.call(Service.listGroups, { ofLog, after }, options);
      after = page.next;
      yield* page.groups.map(fromGroup);
    } while (after);
  }

  /** How far a group is behind, who consumes, and what fails or is parked. `parkedOffset` leaves out the first parked sources. */
  async describe(group: GroupName, options: CallOptions & { parkedOffset?: number } = {}): Promise<GroupDescription> {
    const request = {
      group: this.named(group, options, SHAPES.describeGroup),
      parkedOffset: integer('parkedOffset', options.parkedOffset ?? 0, 0, MAX_UINT32),
    };
    const answer = await this.client.cluster.call(Service.describeGroup, request, options);
    return {
      ...answer,
      group: fromGroup(answer.group),
      oldest: toDate(answer.oldest),
      parked: answer.parked.map((parked) => ({ ...parked, since: toDate(parked.since) })),
      failing: answer.failing.map(({ log, source, version, position, attempts, error }) => ({
        log,
        source,
        version,
        position,
        attempts,
        error,
      })),
    };
  }

  /**
   * Moves a group to an earlier or a later start, and unparks all sources. Its marks stay: a reaction to a version at
   * or below the last one reacted to in that source does not land (`doneBefore`). Use a new group for a backfill.
   */
  async rewind(group: GroupName, start: GroupStart, options: CallOptions = {}): Promise<void> {
    await this.client.cluster.call(
      Service.rewindGroup,
      { group: this.named(group, options, SHAPES.groupCall), start: toGroupStart(start) },
      options,
    );
  }

  /** Delivers the parked `source`, or without it all parked sources, again. Returns how many were parked. */
  async resume(group: GroupName, options: CallOptions & { source?: string } = {}): Promise<bigint> {
    const source = options.source === undefined ? undefined : text('source', options.source);
    return (
      await this.client.cluster.call(
        Service.resumeSources,
        { group: this.named(group, options, SHAPES.resume), source },
        options,
      )
    ).resumed;
  }

  /** Gives up a parked source's events up to a version. Returns false if it is not parked at or below that version. */
  async skip(group: GroupName, upTo: { source: string; version: bigint }, options: CallOptions = {}): Promise<boolean> {
    const request = {
      group: this.named(group, options, SHAPES.groupCall),
      source: text('source', upTo.source),
      upToVersion: position('version', upTo.version),
    };
    checkShape('upTo', upTo, SHAPES.skip, { log: request.group.log || 'default' });
    return (await this.client.cluster.call(Service.skipEvents, request, options)).skipped;
  }

  /** Removes a group with its progress and its memory of reactions. Returns whether it existed. */
  async delete(group: GroupName, options: CallOptions = {}): Promise<boolean> {
    return (
      await this.client.cluster.call(
        Service.deleteGroup,
        { group: this.named(group, options, SHAPES.groupCall) },
        options,
      )
    ).deleted;
  }

  /** An older leader would store `retryParkedMs` and ignore it. */
  private async checkFormatLevel(options: UpdateGroupOptions): Promise<void> {
    if (!options.retryParkedMs) return;
    // Listing makes the node catch up, so that it knows of a recent activation.
    await this.client.cluster.call(Service.listGroups, { ofLog: '', after: '' }, options);
    const { formatLevel } = await this.client.cluster.call(ClusterServiceService.describe, {}, options);
    if (formatLevel >= RETRY_PARKED_LEVEL) return;
    throw new VarveError(
      'FAILED_PRECONDITION',
      `retryParkedMs requires format level ${RETRY_PARKED_LEVEL}, but the cluster is at ${formatLevel || 1}; upgrade all nodes and run 'varve cluster activate'`,
      { field: 'retryParkedMs' },
    );
  }

  /** Converts a group's name, and checks the options of a call about it. */
  private named(group: GroupName, options: object, shape: Shape) {
    const name = toGroupName(group, this.client.name);
    checkShape('options', options, shape, {
      log: name.log || (name.logPrefix ? '' : 'default'),
      logPrefix: name.logPrefix,
    });
    return name;
  }
}
