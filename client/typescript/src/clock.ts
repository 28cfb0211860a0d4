// Real time. Nodes do not follow the fake timers of an application's tests, so timeouts and retries must not either.
import timers from 'node:timers';

/** Recognizes the fakes of Sinon, Jest and Vitest by their properties, and those of node:test by their names. */
function isFake(schedule: { name: string } | undefined): boolean {
  if (!schedule) return false; // jsdom has no setImmediate
  return 'clock' in schedule || '_isMockFunction' in schedule || schedule.name.startsWith('bound ');
}

const loadedUnderFakes = [timers.setTimeout, timers.setInterval, timers.setImmediate].some(isFake);
if (loadedUnderFakes)
  console.warn('varve-client: import it before enabling fake timers, or its calls and timeouts wait for them');

/** A captured fake would stay frozen after its test, so in that case the timers are inherited, not copied. */
export const clock = Object.assign(loadedUnderFakes ? (Object.create(timers) as typeof timers) : { ...timers }, {
  /** Monotonic milliseconds. Fake timers replace `performance.now` and `process.hrtime`, but not the uptime. */
  now: () => process.uptime() * 1000,
});

/** Resolves after the event loop has polled for I/O. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => clock.setImmediate(resolve));
}

let warnedOfStall = false;

/** Warns at the call, because a test runner times out before the call does. A process warning would stall too. */
export function warnIfFakesStallGrpc(): void {
  // eslint-disable-next-line @typescript-eslint/unbound-method -- inspected, not called
  if (warnedOfStall || !(isFake(globalThis.setImmediate) || isFake(process.nextTick))) return;
  warnedOfStall = true;
  console.warn('varve-client: gRPC needs the real setImmediate and nextTick, so exclude them from fake timers');
}
