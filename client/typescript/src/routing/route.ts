import { clock } from '../clock.js';
import type { VarveError } from '../errors.js';
import type { CallOptions } from '../options.js';
import { type Cluster, FIRST_ATTEMPT_MS, type Method } from '../transport/cluster.js';
import { isRetriable } from '../transport/failure.js';
import { Backoff, type Signals, sleep } from '../waiting.js';

/** Chooses the cluster for each attempt of a call. */
export interface Route {
  /** The cluster whose settings apply. */
  readonly home: Cluster;
  /** Retries a lookup until the deadline, by `clock.now()`. Without one, it makes a single attempt. */
  locate(signals: Signals, deadline?: number): Promise<Cluster>;
  /** Reports an attempt's error. Returns the error to act on, which is retriable if the log may be elsewhere. */
  failed<E>(cluster: Cluster, error: E): E | VarveError;
}

export function fixedRoute(home: Cluster): Route {
  return { home, locate: () => Promise.resolve(home), failed: (_cluster, error) => error };
}

/** One lookup for a call that never gives up. After a retriable failure it pauses, and returns undefined. */
export async function locateOrPause(
  route: Route,
  what: string,
  backoff: Backoff,
  signals: Signals,
): Promise<Cluster | undefined> {
  try {
    return await route.locate(signals);
  } catch (error) {
    if (!isRetriable(error)) throw error;
    await route.home.pauseEndless(what, backoff, error as VarveError, signals);
    return undefined;
  }
}

/** Calls one node after the other until one answers, one refuses for good, or the time is over. */
export async function callVia<Q, R>(
  route: Route,
  method: Method<Q, R>,
  request: Q,
  options: CallOptions,
  atLeader = false,
): Promise<R> {
  const deadline = clock.now() + route.home.timeout(options);
  const signals = route.home.signals(options);
  const backoff = new Backoff();
  for (let attemptMs = FIRST_ATTEMPT_MS; ;) {
    const cluster = await route.locate(signals, deadline);
    const address = atLeader ? cluster.nodes.leaderOrAny() : cluster.nodes.any();
    const began = clock.now();
    const timeoutMs = Math.min(attemptMs, deadline - began);
    const reply = await cluster.ask(address, method, request, timeoutMs, signals);
    if (!reply.error) return reply.answer;
    const error = route.failed(cluster, reply.error);
    if (!isRetriable(error)) throw error;
    cluster.blameAttempt(address, error, timeoutMs, clock.now() - began);
    if (clock.now() - began > attemptMs / 2) attemptMs *= 2;
    const pause = backoff.next(error.retryAfterMs);
    if (clock.now() + pause >= deadline) throw error;
    await sleep(pause, signals);
  }
}
