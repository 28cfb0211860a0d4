import { invalid } from '../checks.js';
import { type EventFields, OwnType, type RecordedEvent } from '../events.js';
import type { Filter } from '../filters.js';
import { NewEvent } from '../generated/varve/v1/event.js';
import type { CallOptions } from '../options.js';
import type { ReadOptions } from '../read/read.js';
import type { ErasureSteps } from './erasure-steps.js';

const TIMERS = '_varve/timers/';
const MAX_TIMER_OWNER_BYTES = 512 - TIMERS.length;
/** A page costs one read of each source in which it has a key, so pages are large. */
const PAGE_EVENTS = 32_768;

/** What an erasure needs of a log. */
export interface ErasedLog {
  head(options: CallOptions): Promise<bigint>;
  read(options: ReadOptions): AsyncIterable<RecordedEvent>;
  listSources(options: CallOptions & { prefix: string }): AsyncIterable<{ source: string }>;
}

/** Reads the events of a selection into steps, in bounded memory. The log never stores the selection, which may be personal. */
export class ErasureTargets {
  private readonly page = new Map<bigint, number>();
  /** By source and key, the newest position in the page. */
  private readonly keys = new Map<string, Map<string, bigint>>();

  constructor(
    private readonly log: ErasedLog,
    private readonly steps: ErasureSteps,
    private readonly options: CallOptions,
  ) {}

  async scanSource(source: string): Promise<void> {
    for (const name of withTimers(source)) await this.addSource(name);
  }

  async scanPrefix(sourcePrefix: string): Promise<void> {
    for (const prefix of withTimers(sourcePrefix))
      for await (const { source } of this.log.listSources({ ...this.options, prefix }))
        if (!hasSystemRecords(source)) await this.addSource(source);
  }

  async scanFilter(filter: Filter): Promise<void> {
    // The labels of timers' events have no index.
    for await (const record of this.read({ filter: { anyOf: [{ types: ['_varve/TimerSet'] }] } })) {
      if (!record.source.startsWith(TIMERS)) continue;
      const event = NewEvent.decode(record.data);
      if (matches(filter, { ...event, source: event.timer?.source ?? '' }))
        await this.steps.add(record.position, record.data.length);
    }
    const selected = (event: RecordedEvent) => matches(filter, event);
    for await (const event of this.read({ filter }))
      if (!event.source.startsWith(TIMERS)) await this.select(event, selected);
    await this.finishPage(selected);
  }

  async scanPositions(ascending: readonly bigint[]): Promise<void> {
    const positions = new Set(ascending);
    const selected = (event: RecordedEvent) => positions.has(event.position);
    const expired: bigint[] = [];
    for (const fromPosition of positions) {
      for await (const event of this.read({ fromPosition, limit: 1 }, () => expired.push(fromPosition)))
        await this.select(event, selected);
    }
    for (const position of expired) {
      this.steps.mayMatchExpired();
      // A timer's records can outlive its expired event, and have a copy of it.
      for await (const record of position > 1n ? this.read({ fromPosition: position - 1n, limit: 1 }) : [])
        if (record.type === '_varve/TimerFired') await this.steps.add(record.position, 0);
    }
    await this.finishPage(selected);
  }

  private async addSource(source: string): Promise<void> {
    if (hasSystemRecords(source)) throw invalid('source', 'is a system source, which cannot be erased');
    let gaps = 0;
    for await (const event of this.read({ source }, () => gaps++))
      await this.steps.add(event.position, event.data.length);
    // Last, because its notice declares everything up to the expired events erased.
    if (gaps > 0) await this.steps.addWholeSource(source);
  }

  private async select(event: RecordedEvent, selected: (event: RecordedEvent) => boolean): Promise<void> {
    const { source, key, position } = event;
    this.page.set(position, event.data.length);
    if (key) this.keys.set(source, (this.keys.get(source) ?? new Map<string, bigint>()).set(key, position));
    if (this.page.size === PAGE_EVENTS) await this.finishPage(selected);
  }

  /**
   * First adds the older events of keys whose newest event is erased, or a replay would bring back an old value. A rerun
   * finds them only through the newest.
   */
  private async finishPage(selected: (event: RecordedEvent) => boolean): Promise<void> {
    for (const [source, newest] of this.keys) {
      let passedNewest = false;
      const onExpired = () => {
        if (passedNewest) this.steps.mayMatchExpired();
      };
      for await (const event of this.read({ source, backward: true }, onExpired)) {
        if (event.position > (newest.get(event.key) ?? 0n)) newest.delete(event.key);
        else if (selected(event)) passedNewest = true;
        else await this.steps.add(event.position, event.data.length);
      }
    }
    for (const [position, bytes] of this.page) await this.steps.add(position, bytes);
    this.keys.clear();
    this.page.clear();
  }

  /** Yields the erasable events. */
  private async *read(options: ReadOptions, onExpired: () => unknown = () => this.steps.mayMatchExpired()) {
    for await (const event of this.log.read({ ...this.options, ...options, tellMissing: true })) {
      if (event.type === OwnType.MISSING) onExpired();
      else if (
        event.type !== OwnType.ERASED &&
        event.type !== OwnType.ERASURE_NOTICE &&
        !hasSystemRecords(event.source)
      )
        yield event;
    }
  }
}

/** Timers come first, so that they fire no further events. */
function withTimers(name: string): string[] {
  return Buffer.byteLength(name) <= MAX_TIMER_OWNER_BYTES ? [TIMERS + name, name] : [name];
}

function hasSystemRecords(source: string): boolean {
  return /^_varve\/(?!(intents|verdicts|timers|shares)\/)/.test(source);
}

const LABELS = ['source', 'sourceType', 'streamType', 'streamId'] as const;

function matches(filter: Filter, event: Pick<EventFields, (typeof LABELS)[number] | 'type' | 'tags'>): boolean {
  const { anyOf = [{}], exceptTypes = [], sourcePrefixes = [''] } = filter;
  return (
    !exceptTypes.includes(event.type) &&
    sourcePrefixes.some((prefix) => event.source.startsWith(prefix)) &&
    anyOf.some(
      (item) =>
        LABELS.every((label) => !item[label] || item[label] === event[label]) &&
        (item.types?.includes(event.type) ?? true) &&
        (item.tags ?? []).every((tag) => event.tags.includes(tag)),
    )
  );
}
