import { hasCode } from '../errors.js';
import { OwnType, type RecordedEvent, toRecordedEvent } from '../events.js';
import type { FilterItem } from '../filters.js';
import * as pb from '../generated/varve/v1/event.js';
import type { CallOptions } from '../options.js';
import { type ErasedLog, TIMER_SET, TIMERS, timerSources } from './erasure-targets.js';
import type { FieldErasureSteps } from './field-erasure-steps.js';
import type { IndexStatus } from './indexes.js';
import { type MarkedEvents, type Match, pointerTo, type Role, rolesOf } from './marked-events.js';

const MAX_FILTER_TYPES = 64;
const EVENTS_PER_REPORT = 4_096;

/** How far a field erasure has come. */
export interface FieldErasureProgress {
  /** How many events it has read. */
  scanned: bigint;
  /** How many it has changed, or in a dry run would change. */
  events: bigint;
}

/** Reads the events of some types: all, those of each subject's source, or those that an index has for each subject. */
interface Lookup {
  readonly by: { role: Role; index?: string } | undefined;
  readonly types: string[];
}

/**
 * Finds the marked events of some subjects, in bounded memory. It uses no tags, because older events may lack them.
 *
 * @internal
 */
export class SubjectSearch {
  private scanned = 0;

  constructor(
    private readonly log: ErasedLog,
    private readonly marked: MarkedEvents,
    private readonly steps: FieldErasureSteps,
    private readonly options: CallOptions,
    private readonly onProgress: ((progress: FieldErasureProgress) => unknown) | undefined,
  ) {}

  async scan(fromPosition: bigint): Promise<void> {
    await this.scanTimers(fromPosition);
    // A pending timer fails the erasure before any event is changed.
    await this.steps.flush();
    for (const { by, types } of await this.plan())
      for (let from = 0; from < types.length; from += MAX_FILTER_TYPES) {
        const ofTypes = { types: types.slice(from, from + MAX_FILTER_TYPES) };
        if (!by) await this.add(ofTypes, fromPosition, () => true);
        else
          for (const subject of this.marked.subjects) {
            const item = { ...ofTypes, ...(by.index ? { fields: { [by.index]: subject } } : { source: subject }) };
            // Several lookups can find one event, which must count once.
            await this.add(item, fromPosition, (match) => match.role === by.role && match.subject === subject);
          }
      }
    await this.steps.flush();
    await this.reportProgress();
  }

  private async scanTimers(fromPosition: bigint): Promise<void> {
    const { types, subjects } = this.marked;
    const needsAll = types.flatMap(rolesOf).some((role) => role !== undefined);
    for (const item of needsAll ? [{}] : [...subjects].flatMap(timerSources).map((source) => ({ source })))
      for await (const record of this.read({ ...item, types: [TIMER_SET] }, fromPosition)) {
        const match = record.source.startsWith(TIMERS) && this.marked.match(eventOfTimer(record));
        if (match) await this.steps.of(match.fields).add(record.position, record.data.length);
      }
  }

  private async plan(): Promise<Lookup[]> {
    const indexes = await this.log.indexes.list(this.options).catch((error: unknown) => {
      if (!hasCode(error, 'PERMISSION_DENIED')) throw error;
      return [];
    });
    const lookups = new Map<string, Lookup>();
    for (const type of this.marked.types) {
      const ways = rolesOf(type).map((role) => ({
        role,
        index: role && indexes.find((index) => findsAll(index, role, type.names))?.definition.name,
      }));
      for (const by of ways.every(({ role, index }) => role === undefined || index) ? ways : [undefined]) {
        const key = JSON.stringify(by ?? null);
        lookups.set(key, { by, types: [...(lookups.get(key)?.types ?? []), ...type.names] });
      }
    }
    return [...lookups.values()];
  }

  private async add(item: FilterItem, fromPosition: bigint, takes: (match: Match) => boolean): Promise<void> {
    for await (const event of this.read(item, fromPosition)) {
      const match = this.marked.match(event);
      if (match && takes(match)) await this.steps.of(match.fields).add(event.position, event.data.length);
    }
  }

  private async *read(item: FilterItem, fromPosition: bigint): AsyncGenerator<RecordedEvent> {
    const selection = { filter: { anyOf: [item] }, fromPosition, tellMissing: true };
    for await (const event of this.log.read({ ...this.options, ...selection })) {
      if (event.type === OwnType.MISSING) {
        this.steps.of(this.marked.anyField).mayMatchExpired();
        continue;
      }
      yield event;
      if (++this.scanned % EVENTS_PER_REPORT === 0) await this.reportProgress();
    }
  }

  private reportProgress(): unknown {
    return this.onProgress?.({ scanned: BigInt(this.scanned), events: this.steps.events });
  }
}

/** An event that an index cannot read may be the subject's. */
function findsAll({ state, unindexableEvents, definition }: IndexStatus, role: string, names: readonly string[]) {
  const fields = definition.fields.filter(({ data }) => data === pointerTo(role));
  const covers = (name: string) => fields.some(({ types }) => types?.includes(name) ?? true);
  return state === 'ready' && unindexableEvents === 0n && names.every(covers);
}

/** The event that a timer would append, at the position of its record. */
function eventOfTimer({ data, position }: RecordedEvent): RecordedEvent {
  const event = pb.NewEvent.decode(data);
  return toRecordedEvent(pb.RecordedEvent.create({ ...event, source: event.timer?.source, position }));
}
