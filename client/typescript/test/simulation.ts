// Simulated time, in which every delay of the client and of a model is an entry of one queue.
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { clock } from '../src/clock.js';

/** Returns a generator of whole numbers below a bound. */
export function seededRandom(seed: number): (bound: number) => number {
  let bits = (seed * 7_919) % 2_147_483_647;
  return (bound) => (bits = (bits * 48_271) % 2_147_483_647) % bound;
}

export class Simulation {
  now = 0;
  below = seededRandom(1);
  private readonly timers = new Set<{ due: number; fire: () => void }>();

  constructor(context: TestContext) {
    const real = { ...clock };
    const { random } = Math;
    context.after(() => {
      Object.assign(clock, real);
      Math.random = random;
    });
    Object.assign(clock, {
      now: () => this.now,
      setTimeout: (fire: () => void, millis: number) => {
        const timer = { due: this.now + millis, fire };
        this.timers.add(timer);
        return timer;
      },
      clearTimeout: (timer: never) => this.timers.delete(timer),
    });
    Math.random = () => this.below(1_000) / 1_000;
  }

  /** By default, as long as a message takes. */
  pause(millis = 1 + this.below(5)): Promise<void> {
    return new Promise((resolve) => clock.setTimeout(resolve, millis));
  }

  /** Advances the time until the work has ended, and fails if it waits for nothing. */
  async run<T>(work: Promise<T>): Promise<T> {
    const ended = work.then(
      () => true,
      () => true,
    );
    while (!(await Promise.race([ended, setImmediate(false)]))) {
      assert.ok(this.timers.size > 0, 'deadlock');
      const next = [...this.timers].reduce((first, timer) => (timer.due < first.due ? timer : first));
      this.timers.delete(next);
      this.now = next.due;
      next.fire();
    }
    return work;
  }
}
