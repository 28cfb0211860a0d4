import { clock } from '../clock.js';
import type { ParkedReadModelSource } from './types.js';

const FIRST_DELAY_MS = 1_000;
const MAX_DELAY_MS = 300_000;

/** A log's parked sources are retried together, in rounds, because one may need the rows of another. */
interface OfLog {
  /** In the order of their positions. */
  rows: ParkedReadModelSource[];
  retryAt: number;
  delayMs: number;
  /** The sources that have dropped out of the current round. */
  readonly failed: Set<string>;
  /** The rows' sources, each with whether this run has seen it fail. */
  sources: Map<string, boolean>;
}

/**
 * The parked sources that a run last saw in its database, and when it retries them.
 *
 * @internal
 */
export class ParkedSources {
  private readonly byLog = new Map<string, OfLog>();

  all(): ParkedReadModelSource[] {
    return [...this.byLog.values()].flatMap(({ rows }) => rows);
  }

  /** Returns a log's parked sources that remain in the current round, in the order of their positions. */
  pending(log: string): ParkedReadModelSource[] {
    const ofLog = this.byLog.get(log);
    return ofLog?.rows.filter(({ source }) => !ofLog.failed.has(source)) ?? [];
  }

  /** Replaces those of one log, or of all. A source that is new to this run brings the next round forward. */
  replace(rows: Iterable<ParkedReadModelSource>, only?: string): void {
    const found = new Map<string, ParkedReadModelSource[]>();
    for (const row of rows) {
      if (!found.has(row.log)) found.set(row.log, []);
      found.get(row.log)?.push(row);
    }
    for (const log of only ? [only] : this.byLog.keys()) if (!found.has(log)) this.byLog.delete(log);
    for (const [log, own] of found) {
      const ofLog: OfLog = this.byLog.get(log) ?? {
        rows: [],
        retryAt: Infinity,
        delayMs: 0,
        failed: new Set(),
        sources: new Map(),
      };
      if (own.some(({ source }) => !ofLog.sources.has(source))) {
        ofLog.delayMs = 0;
        ofLog.retryAt = Math.min(ofLog.retryAt, only ? clock.now() + FIRST_DELAY_MS : 0);
      }
      ofLog.rows = own.sort((one, other) => Number(one.position - other.position));
      ofLog.sources = new Map(own.map(({ source }) => [source, ofLog.sources.get(source) ?? false]));
      this.byLog.set(log, ofLog);
    }
  }

  /** Returns one of the selected logs whose round is due. */
  due(selects: (log: string) => boolean): string | undefined {
    const now = clock.now();
    for (const [log, { retryAt }] of this.byLog) if (retryAt <= now && selects(log)) return log;
    return undefined;
  }

  /** Notes a failure of a parked source, and returns whether it is its first in this run. */
  isFirstFailure(log: string, source: string): boolean {
    const sources = this.byLog.get(log)?.sources;
    if (sources?.get(source) !== false) return false;
    sources.set(source, true);
    return true;
  }

  dropOut(log: string, source: string): void {
    this.byLog.get(log)?.failed.add(source);
  }

  endRound(log: string): void {
    const ofLog = this.byLog.get(log);
    if (!ofLog) return;
    ofLog.failed.clear();
    ofLog.delayMs = Math.min(MAX_DELAY_MS, 2 * ofLog.delayMs || FIRST_DELAY_MS);
    ofLog.retryAt = clock.now() + ofLog.delayMs;
  }

  /** Does nothing unless the source is parked. */
  retryNow(log: string, source: string): void {
    const ofLog = this.byLog.get(log);
    if (!ofLog?.sources.has(source)) return;
    ofLog.failed.delete(source);
    ofLog.retryAt = 0;
  }
}
