import type { Condition } from '../append/types.js';
import { clock } from '../clock.js';
import type { StateLog } from '../model/state-loader.js';
import type { Cluster } from '../transport/cluster.js';
import { sleep } from '../waiting.js';

/** Bounds how long a slow or hung command delays the next one. */
const MAX_TURN_MS = 1_000;

/** @internal */
export interface Turn {
  /** Whether another command came first, and so has just updated the cache. */
  readonly hasWaited: boolean;
  /** Lets the next command start. It may be called again. */
  end(): void;
}

interface Waiter {
  readonly keys: readonly string[];
  readonly start: () => void;
}

const byClient = new WeakMap<Cluster, Turns>();

/**
 * One client's queues of commands, by the source or filter that they have read. They only avoid conflicts: the
 * conditions of each append keep it correct, in turn or not.
 *
 * @internal
 */
export class Turns {
  /** None is empty. The first of each has its turn, or waits in another queue. */
  private readonly queues = new Map<string, Set<Waiter>>();

  static of(cluster: Cluster): Turns {
    const turns = byClient.get(cluster) ?? new Turns();
    byClient.set(cluster, turns);
    return turns;
  }

  hasQueue(log: StateLog, condition: Condition): boolean {
    return this.queues.size > 0 && this.queues.has(keyOf(log, condition));
  }

  /**
   * Joins all queues at once, so that they have one order and cannot deadlock. Resolves when the command is first in all
   * of them, or after the call's timeout.
   */
  async take(log: StateLog, conditions: readonly Condition[]): Promise<Turn> {
    const { cluster, call } = log;
    let start!: () => void;
    const started = new Promise<void>((resolve) => (start = resolve));
    const waiter = { keys: conditions.map((condition) => keyOf(log, condition)), start };
    for (const key of waiter.keys) this.queues.set(key, (this.queues.get(key) ?? new Set<Waiter>()).add(waiter));
    const hasWaited = !this.isFirst(waiter);
    try {
      if (hasWaited) await sleep(cluster.timeout(call), cluster.signals(call), started);
    } catch (error) {
      this.leave(waiter);
      throw error;
    }
    const end = () => {
      clock.clearTimeout(limit);
      this.leave(waiter);
    };
    const limit = clock.setTimeout(end, MAX_TURN_MS);
    return { hasWaited, end };
  }

  private leave(waiter: Waiter): void {
    for (const key of waiter.keys) this.queues.get(key)?.delete(waiter);
    for (const key of waiter.keys) {
      const next = this.first(key);
      if (!next) this.queues.delete(key);
      else if (this.isFirst(next)) next.start();
    }
  }

  private isFirst(waiter: Waiter): boolean {
    return waiter.keys.every((key) => this.first(key) === waiter);
  }

  private first(key: string): Waiter | undefined {
    return this.queues.get(key)?.values().next().value;
  }
}

function keyOf({ state }: StateLog, condition: Condition): string {
  return JSON.stringify([state.name, 'filter' in condition ? condition.filter : condition.source]);
}
