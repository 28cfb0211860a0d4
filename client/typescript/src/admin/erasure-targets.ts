import { invalid } from '../checks.js';
import { VarveError } from '../errors.js';
import { OwnType, type RecordedEvent } from '../events.js';
import { indexNames, matchesLabels, toFields } from '../filter-messages.js';
import type { Filter } from '../filters.js';
import { NewEvent } from '../generated/varve/v1/event.js';
import type { CallOptions } from '../options.js';
import type { ReadOptions } from '../read/read.js';
import type { ErasureSteps } from './erasure-steps.js';
import type { Indexes } from './indexes.js';

export const TIMERS = '_varve/timers/';
export const TIMER_SET = '_varve/TimerSet';
const MAX_TIMER_OWNER_BYTES = 512 - TIMERS.length;
/** A page costs one read of each source in which it has a key, so pages are large. */
const PAGE_EVENTS = 32_768;
const BATCH_TIMERS = 4_096;
/** With the timer that exceeds it, a request stays within the message size limit. */
const BATCH_BYTES = 1 << 20;

type Selected = (event: RecordedEvent) => boolean | Promise<boolean>;

/** What an erasure needs of a log. */
export interface ErasedLog {
  readonly indexes: Indexes;
  head(options: CallOptions): Promise<bigint>;
  read(options: ReadOptions): AsyncIterable<RecordedEvent>;
  listSources(options: CallOptions & { prefix: string }): AsyncIterable<{ source: string }>;
}

/** Reads the events of a selection into steps, in bounded memory. The log never stores the selection, which may be personal. */
export class ErasureTargets {
  private readonly page = new Map<bigint, number>();
  /** By source and key, the newest position in the page. */
  private readonly keys = new Map<string, Map<string, bigint>>();
  private earlierPagesEnd = 0n;

  /** @param ofFields set for a field erasure, which adds only the selected events and timers, from a position on */
  constructor(
    private readonly log: ErasedLog,
    private readonly steps: ErasureSteps,
    private readonly options: CallOptions,
    private readonly ofFields?: { fromPosition: bigint },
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
    const unindexableTimers = await this.scanTimers(filter);
    const names = indexNames(filter);
    const selected: Selected = (event) =>
      names.length > 0 ? this.wasRead(filter, event.position) : matchesLabels(filter, event);
    for await (const event of this.read({ filter }))
      if (!event.source.startsWith(TIMERS)) await this.select(event, selected);
    await this.finishPage(selected);
    if (names.length > 0) this.steps.setUnindexable(BigInt(unindexableTimers) + (await this.unindexableEvents(names)));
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
        if (record.type === '_varve/TimerFired') await this.addFiredTimer(record);
    }
    await this.finishPage(selected);
  }

  /** A field erasure needs the record that has set the timer, because only that has fields. */
  private async addFiredTimer({ source, key, position }: RecordedEvent): Promise<void> {
    if (!this.ofFields) return this.steps.add(position, 0);
    for await (const record of this.read({ source, fromPosition: position - 1n, backward: true }))
      if (record.key === key) return this.steps.add(record.position, record.data.length);
  }

  /** No index lists the labels or fields of timers' events. Returns how many are unindexable. */
  private async scanTimers(filter: Filter): Promise<number> {
    const batch = [];
    let [bytes, unindexable] = [0, 0];
    for await (const record of this.read({ filter: { anyOf: [{ types: [TIMER_SET] }] } })) {
      if (!record.source.startsWith(TIMERS)) continue;
      bytes += record.data.length;
      if (batch.push(record) === BATCH_TIMERS || bytes >= BATCH_BYTES) {
        unindexable += await this.addTimers(filter, batch.splice(0));
        bytes = 0;
      }
    }
    return unindexable + (await this.addTimers(filter, batch));
  }

  /** Matches labels here, and fields on the server. */
  private async addTimers(filter: Filter, records: RecordedEvent[]): Promise<number> {
    const timers = records.map((record) => {
      const { timer, ...event } = NewEvent.decode(record.data);
      return { record, event: { ...event, source: timer?.source ?? '' }, matching: false, unindexable: false };
    });
    for (const item of filter.anyOf ?? [{}]) {
      const candidates = timers.filter(
        ({ event, matching }) => !matching && matchesLabels({ ...filter, anyOf: [item] }, event),
      );
      if (candidates.length === 0) continue;
      const events = candidates.map(({ event }) => event);
      const result =
        item.fields && (await this.log.indexes.match(toFields('fields', item.fields), events, this.options));
      const [matching, unindexable] = [new Set(result?.matching ?? events.keys()), new Set(result?.unindexable)];
      for (const [index, timer] of candidates.entries()) {
        timer.matching = matching.has(index);
        timer.unindexable ||= unindexable.has(index);
      }
    }
    for (const { record, matching } of timers) if (matching) await this.steps.add(record.position, record.data.length);
    return timers.filter((timer) => timer.unindexable && !timer.matching).length;
  }

  /** Whether the read by field had this position. Only the server knows that for earlier pages. */
  private async wasRead(filter: Filter, position: bigint): Promise<boolean> {
    if (position > this.earlierPagesEnd) return this.page.has(position);
    // A gap marker may come first.
    for await (const event of this.read({ filter, fromPosition: position, limit: 2 }))
      if (event.position === position) return true;
    return false;
  }

  private async unindexableEvents(names: string[]): Promise<bigint> {
    const all = await this.log.indexes.list(this.options);
    const used = all.filter(({ state, definition }) => state === 'ready' && names.includes(definition.name));
    if (used.length < names.length)
      throw new VarveError('FAILED_PRECONDITION', 'an index of the filter was dropped during the erasure');
    return used.reduce((sum, index) => sum + index.unindexableEvents, 0n);
  }

  private async addSource(source: string): Promise<void> {
    if (hasSystemRecords(source)) throw invalid('source', 'is a system source, which cannot be erased');
    let gaps = 0;
    for await (const event of this.read({ source }, () => gaps++))
      if (!this.ofFields || !source.startsWith(TIMERS) || event.type === TIMER_SET)
        await this.steps.add(event.position, event.data.length);
    if (gaps === 0) return;
    if (this.ofFields) this.steps.mayMatchExpired();
    // Last, because its notice declares everything up to the expired events erased.
    else await this.steps.addWholeSource(source);
  }

  private async select(event: RecordedEvent, selected: Selected): Promise<void> {
    const { source, key, position } = event;
    this.page.set(position, event.data.length);
    if (key && !this.ofFields)
      this.keys.set(source, (this.keys.get(source) ?? new Map<string, bigint>()).set(key, position));
    if (this.page.size === PAGE_EVENTS) {
      await this.finishPage(selected);
      this.earlierPagesEnd = position;
    }
  }

  /**
   * First adds the older events of keys whose newest event is erased, or a replay would bring back an old value. A rerun
   * finds them only through the newest.
   */
  private async finishPage(selected: Selected): Promise<void> {
    for (const [source, newest] of this.keys) {
      let passedNewest = false;
      const onExpired = () => {
        if (passedNewest) this.steps.mayMatchExpired();
      };
      for await (const event of this.read({ source, backward: true }, onExpired)) {
        if (event.position > (newest.get(event.key) ?? 0n)) newest.delete(event.key);
        else if (await selected(event)) passedNewest = true;
        else await this.steps.add(event.position, event.data.length);
      }
    }
    for (const [position, bytes] of this.page) await this.steps.add(position, bytes);
    this.keys.clear();
    this.page.clear();
  }

  /** Yields the erasable events. */
  private async *read(options: ReadOptions, onExpired: () => unknown = () => this.steps.mayMatchExpired()) {
    for await (const event of this.log.read({ ...this.options, ...this.ofFields, ...options, tellMissing: true })) {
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
  return [...timerSources(name), name];
}

/** The source of a source's timer records, unless its name would be too long. */
export function timerSources(name: string): string[] {
  return Buffer.byteLength(name) <= MAX_TIMER_OWNER_BYTES ? [TIMERS + name] : [];
}

function hasSystemRecords(source: string): boolean {
  return /^_varve\/(?!(intents|verdicts|timers|shares)\/)/.test(source);
}
