// A log in memory that changes in every way that a real one can.
import { OwnType, type RecordedEvent, toRecordedEvent } from '../src/events.js';
import { RecordedEvent as WireEvent } from '../src/generated/varve/v1/event.js';
import { eventType, typeOnly } from '../src/index.js';
import type { StateLog } from '../src/model/state-loader.js';
import type { ReadOptions } from '../src/read/read.js';
import type { Cluster } from '../src/transport/cluster.js';
import { LogState } from '../src/transport/log-state.js';

/** Each is something that the cache relies on. */
export type Bug = 'no erasure notices' | 'constant counts' | 'constant identity' | 'shared states';

export const Added = eventType('Added', typeOnly<number>(), { tags: { parity: (value) => value % 2 } });

interface Row {
  source: string;
  version: bigint;
  value: number;
  fate?: 'erased' | 'expired' | 'notice';
}

export class ModelLog implements StateLog {
  readonly state: LogState;
  readonly call = {};
  rows: Row[] = [];
  eventsRead = 0;
  omitsCounts = false;
  private restores = 0;

  constructor(
    readonly cluster: Cluster,
    name: string,
    private readonly bug?: Bug,
  ) {
    this.state = new LogState(name);
  }

  add(source: string, value: number, fate?: Row['fate']): void {
    this.rows.push({ source, value, fate, version: BigInt(this.of(source).length + 1) });
  }

  of(source: string): Row[] {
    return this.rows.filter((row) => row.source === source);
  }

  erase(source: string): void {
    const row = this.of(source).find(({ fate }) => !fate);
    if (row) row.fate = 'erased';
    if (row && this.bug !== 'no erasure notices') this.add(source, 0, 'notice');
  }

  expire(source: string): void {
    const row = this.of(source).find(({ fate }) => fate !== 'expired');
    if (row) row.fate = 'expired';
  }

  restore(): void {
    this.rows = this.rows.slice(0, this.rows.length >> 1);
    if (this.bug !== 'constant identity') this.restores++;
    this.state.forget();
  }

  /** What a reader sees. As in a node, a filter does not match erased events. */
  events({ source, filter, fromVersion = 1n, fromPosition = 1n, backward, limit }: ReadOptions): RecordedEvent[] {
    if (backward)
      return this.events({ source, filter })
        .filter(({ position }) => position <= fromPosition)
        .reverse()
        .slice(0, limit);
    const types = { erased: OwnType.ERASED, expired: OwnType.MISSING, notice: OwnType.ERASURE_NOTICE };
    return this.rows.flatMap(({ fate, value, ...row }, index) => {
      const tags = [`parity:${value % 2}`];
      const matches = filter
        ? filter.anyOf?.[0]?.tags?.[0] === tags[0] && (!fate || fate === 'expired')
        : row.source === source;
      const position = BigInt(index + 1);
      if (!matches || row.version < fromVersion || position < fromPosition) return [];
      const type = fate ? types[fate] : 'Added';
      return toRecordedEvent(WireEvent.create({ ...row, position, type, tags, data: Buffer.from(String(value)) }));
    });
  }

  read(options: ReadOptions) {
    this.state.learn(Buffer.alloc(16, this.restores + 1), 0n);
    const count = (fate: string) =>
      BigInt(this.bug === 'constant counts' ? 0 : this.rows.filter((row) => row.fate === fate).length);
    const removals = { erased: count('erased'), expired: count('expired'), droppedIndexes: 0n };
    const events = this.events(options);
    this.eventsRead += events.length;
    return {
      head: BigInt(this.rows.length),
      removals: options.filter && !this.omitsCounts ? removals : undefined,
      async *events() {
        for (const event of events) yield await Promise.resolve(event);
      },
    };
  }
}
