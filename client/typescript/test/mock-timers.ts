import type { TestContext } from 'node:test';
import { clock } from '../src/clock.js';

/** Enables mock timers, and makes the client follow them, which it otherwise does not. */
export function mockTimers(context: TestContext, ...kinds: ('Timeout' | 'Interval')[]): void {
  context.mock.timers.enable({ apis: kinds.map((kind) => `set${kind}` as const) });
  for (const kind of kinds)
    for (const name of [`set${kind}`, `clear${kind}`] as const) context.mock.method(clock, name, globalThis[name]);
}
