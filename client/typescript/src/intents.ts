import { invalid } from './checks.js';
import type { ClientContext } from './client-context.js';
import type { Decision } from './decide.js';
import { hasCode } from './errors.js';
import { type NewEvent, OwnType, type RecordedEvent } from './events.js';
import type { Groups } from './groups/groups.js';
import type { ConsumeOptions, GroupName } from './groups/types.js';
import type { Log } from './log.js';

const INTENTS = '_varve/intents/';
const VERDICTS = '_varve/verdicts/';
const ACCEPTED = 'IntentAccepted';
/** Stands for the group's id in a verdict's reaction, so that an intent has one verdict whichever group delivers it. */
const MARK = Buffer.from('00000000000000000000000000000001', 'hex');

/** What a device wants, and who asked. A gateway has written `client`, `user` and `rights`; the device has chosen all else. */
export interface Intent {
  /** The device's name for it. */
  readonly id: string;
  /** Its payload, parsed as JSON. Check its shape, unless a schema is enforced. */
  readonly data: unknown;
  /** The id of the client that wrote it. */
  readonly client: string;
  /** Who had logged in there; undefined for a client that has only its key. */
  readonly user: string | undefined;
  /** The prefixes of the sources that the client could read and append to when the intent landed; `*` means all. */
  readonly rights: { readonly read: readonly string[]; readonly append: readonly string[] };
  /** The id of an earlier intent of that client, which was accepted. */
  readonly buildsOn: string | undefined;
  /** The name of its log. */
  readonly log: string;
  readonly event: RecordedEvent;
}

/** Thrown by an `IntentDecider` to refuse its intent. The device is told the reason and the details, which must fit JSON. */
export class Refusal extends Error {
  override readonly name = 'Refusal';

  constructor(
    readonly reason: string,
    readonly details?: unknown,
  ) {
    super(reason);
  }
}

/** Reads, and returns the events that fulfil an intent, or throws a `Refusal`. It runs again after a conflict. */
export type IntentDecider = (
  intent: Intent,
  decision: Decision,
) => Promise<NewEvent | readonly NewEvent[]> | NewEvent | readonly NewEvent[];

export interface IntentOptions extends ConsumeOptions {
  /** As in `DecideOptions`. */
  includeGone?: boolean;
}

interface IntentMetadata {
  buildsOn?: string;
  _varve: { user?: string; read: string[]; append: string[] };
}

/** Decides what offline devices want. */
export class Intents {
  /** @internal */
  constructor(
    private readonly client: ClientContext,
    private readonly groups: Groups,
  ) {}

  /**
   * Decides intents by their types as a consumer of a group, which it makes if need be; see `Groups.consume`. The decided
   * events and the verdict land in one append, under the conditions of what the decider has read, and once. An intent
   * whose decider throws anything but a `Refusal`, or whose type has none, comes again, and then parks its device.
   */
  async decide(
    group: GroupName,
    deciders: Readonly<Record<string, IntentDecider>>,
    options: IntentOptions = {},
  ): Promise<void> {
    const byType = new Map(Object.entries(deciders));
    if (byType.size === 0) throw invalid('deciders', 'must have a function for at least one type');
    const { groups } = this;
    await groups.describe(group).catch((error: unknown) => {
      if (!hasCode(error, 'GROUP_NOT_FOUND')) throw error;
      return groups.create(group, { filter: { sourcePrefixes: [INTENTS] } });
    });
    await groups.consume(
      group,
      async (event, context) => {
        // What has expired had its verdict.
        const isIntent = event.type !== OwnType.MISSING && event.type !== OwnType.ERASURE_NOTICE;
        if (isIntent && event.source.startsWith(INTENTS))
          await new Hearing(this.client.log(context.log), event).hold(byType.get(event.type), options);
      },
      options,
    );
  }
}

/** Gives one intent its verdict. */
class Hearing {
  private readonly verdicts: string;
  private readonly reaction;

  constructor(
    private readonly log: Log,
    private readonly event: RecordedEvent,
  ) {
    this.verdicts = VERDICTS + event.source.slice(INTENTS.length);
    this.reaction = { groupId: MARK, log: '', source: event.source, version: event.version };
  }

  async hold(decider: IntentDecider | undefined, { includeGone }: IntentOptions): Promise<void> {
    const { event } = this;
    const nameless = `@${event.position}`;
    if (event.type === OwnType.ERASED) return this.refuse('erased', nameless);
    // Either its own verdict, and then this does not land; or the device has sent it twice.
    if (await this.find(event.id)) return this.refuse('repeats an earlier intent', nameless);
    const { buildsOn, _varve: asker } = JSON.parse(event.metadata.toString()) as IntentMetadata;
    if (buildsOn !== undefined && (await this.find(buildsOn))?.type !== ACCEPTED)
      return this.refuse('builds on an intent that was not accepted');
    if (!decider) throw new Error(`no handler takes intents of the type ${event.type}`);
    let data: unknown;
    try {
      data = event.json();
    } catch {
      return this.refuse(`its data cannot be read as ${event.type}`);
    }
    const intent = {
      id: event.id,
      data,
      client: event.source.slice(INTENTS.length),
      user: asker.user,
      rights: { read: asker.read, append: asker.append },
      buildsOn,
      log: this.log.name,
      event,
    };
    await this.log.decideFor(this.reaction, (decision) => this.conclude(decider, intent, decision), { includeGone });
  }

  private async conclude(decider: IntentDecider, intent: Intent, decision: Decision): Promise<NewEvent[]> {
    let decided;
    try {
      decided = [await decider(intent, decision)].flat();
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return [this.refusal(error, intent.id)];
    }
    return [
      ...decided.map((event) => ({ ...event, tags: [...(event.tags ?? []), `_varve/intent:${intent.id}`] })),
      this.verdict(ACCEPTED, intent.id, { events: decided.length }),
    ];
  }

  private async find(id: string): Promise<RecordedEvent | undefined> {
    const first = await this.log.readLatest(this.verdicts, { keyPrefix: id }).next();
    return first.value?.key === id ? first.value : undefined;
  }

  private async refuse(reason: string, key = this.event.id): Promise<void> {
    await this.log.appendFor(this.reaction, this.refusal(new Refusal(reason), key), {});
  }

  private refusal({ reason, details }: Refusal, key: string): NewEvent {
    return this.verdict('IntentRefused', key, { reason, details });
  }

  private verdict(type: string, key: string, fields: object): NewEvent {
    return {
      source: this.verdicts,
      type,
      key,
      // Erasing a user then finds the verdict too.
      tags: this.event.tags.filter((tag) => tag.startsWith('_varve/user:')),
      // JSON.stringify takes no bigint.
      data: `{"intentPosition":${this.event.position},${JSON.stringify(fields).slice(1)}`,
    };
  }
}
