// A stream of answers that goes on with another node when one is lost.
import type { StatusObject } from '@grpc/grpc-js';
import { clock } from '../clock.js';
import { hasCode, VarveError } from '../errors.js';
import { OwnType } from '../events.js';
import type { Selection } from '../filters.js';
import type { RecordedEvent } from '../generated/varve/v1/event.js';
import type { Cluster, Method } from '../transport/cluster.js';
import { fromStatus, isRetriable, unavailable } from '../transport/failure.js';
import { type Signals, throwIfAborted } from '../waiting.js';

/** Says when a node that sends nothing is given up. */
export interface Patience {
  /** After how long a wait for one answer `isStuck` is asked, and asked again. */
  millis: number;
  isStuck(heardAny: boolean): Promise<boolean>;
}

/**
 * The answers of one node to one request. They are fetched as they are taken; the rest waits at the node. Ends if the
 * node ends the call in good order, and throws otherwise.
 */
export async function* answersOf<Q, R>(
  cluster: Cluster,
  address: string,
  method: Method<Q, R>,
  request: Q,
  patience: Patience,
  signals: Signals,
): AsyncGenerator<R, void> {
  const call = cluster.stream(address, method, signals);
  const state: { status?: StatusObject; abandoned?: 'silent' | 'lagging'; wake?: () => void } = {};
  let taken = 0;
  call.on('readable', () => state.wake?.());
  call.on('status', (status: StatusObject) => {
    state.status = status;
    state.wake?.();
  });

  async function check(): Promise<void> {
    const before = taken;
    if ((await patience.isStuck(taken > 0)) && taken === before) abandon('silent');
  }

  function abandon(why: 'silent' | 'lagging'): void {
    state.abandoned = why;
    call.cancel();
    state.wake?.();
  }

  const unwatch = cluster.watch.add(address, () => abandon('lagging'));
  call.on('status', unwatch);
  try {
    call.end(request);
    for (;;) {
      throwIfAborted(signals);
      const answer = call.read() as R | null;
      if (answer !== null) {
        taken++;
        yield answer;
      } else if (state.status?.code.valueOf() === 0) {
        return;
      } else if (state.abandoned) {
        throw unavailable(`${address} is ${state.abandoned}`);
      } else if (state.status) {
        throw fromStatus(cluster.nodes.nameOf(address), state.status);
      } else {
        const timer = clock.setInterval(() => void check(), patience.millis);
        await new Promise<void>((resolve) => (state.wake = resolve));
        clock.clearInterval(timer);
      }
    }
  } finally {
    call.cancel();
  }
}

/**
 * Whether another node may go on after this error. A node that lacks a position which another has shown is only late.
 *
 * @param reached the position that the request named; 0 if it named none
 */
export function mayResume(error: unknown, reached: bigint, knownHead: bigint | undefined): error is VarveError {
  return isRetriable(error) || (hasCode(error, 'OUT_OF_RANGE') && reached > 0n && reached <= (knownHead ?? 0n));
}

/** What a node may never get wrong is checked rather than handed on. */
export function checkOrder(selection: Selection, before: bigint | undefined, event: RecordedEvent, step: bigint): void {
  if (before === undefined) return;
  const distance = (event.position - before) * step;
  const gapless = selection.source === undefined && !selection.filter && event.type !== OwnType.MISSING;
  if (distance < 1n || (gapless && distance > 1n)) {
    throw new VarveError('INTERNAL', `the node sent position ${event.position} after ${before}`);
  }
}
