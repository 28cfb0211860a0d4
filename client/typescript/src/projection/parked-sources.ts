import { clock } from '../clock.js';
import type { ParkedReadModelSource } from './types.js';

const FIRST_DELAY_MS = 1_000;
const MAX_DELAY_MS = 300_000;

interface Entry {
  parked: ParkedReadModelSource;
  retryAt: number;
  /** 0 until this run has seen the source fail. */
  delayMs: number;
}

/**
 * The parked sources that a run last saw in its database, and when it retries each.
 *
 * @internal
 */
export class ParkedSources {
  private readonly byLog = new Map<string, Map<string, Entry>>();

  all(): ParkedReadModelSource[] {
    return [...this.entries()].map(({ parked }) => parked);
  }

  /** Replaces those of one log, or of all. A source that is new to this run is due at once. */
  replace(rows: Iterable<ParkedReadModelSource>, log?: string): void {
    const before = new Map(log === undefined ? this.byLog : [[log, this.byLog.get(log)]]);
    for (const name of before.keys()) this.byLog.delete(name);
    for (const parked of rows) {
      const entry = { retryAt: 0, delayMs: 0, ...before.get(parked.log)?.get(parked.source), parked };
      this.byLog.set(parked.log, (this.byLog.get(parked.log) ?? new Map<string, Entry>()).set(parked.source, entry));
    }
  }

  /** Returns a source that is due, in one of the selected logs. */
  due(selects: (log: string) => boolean): ParkedReadModelSource | undefined {
    const now = clock.now();
    for (const { parked, retryAt } of this.entries()) if (retryAt <= now && selects(parked.log)) return parked;
    return undefined;
  }

  /** Backs off, and returns whether this is the source's first failure in this run. */
  failed(log: string, source: string): boolean {
    const entry = this.byLog.get(log)?.get(source);
    if (!entry) return false;
    entry.delayMs = Math.min(MAX_DELAY_MS, 2 * entry.delayMs || FIRST_DELAY_MS);
    entry.retryAt = clock.now() + entry.delayMs;
    return entry.delayMs === FIRST_DELAY_MS;
  }

  retryNow(log: string, source: string): void {
    const entry = this.byLog.get(log)?.get(source);
    if (entry) entry.retryAt = 0;
  }

  private *entries(): Iterable<Entry> {
    for (const ofLog of this.byLog.values()) yield* ofLog.values();
  }
}
