import { deferralIn } from '../causes.js';
import { clock } from '../clock.js';
import type { RecordedEvent } from '../events.js';
import { isDatabaseFault, isNetworkFault } from './database-errors.js';
import type { Transaction } from './transactions.js';

/** The pauses between an event's attempts. They outlast a deadlock, and hold up its log. */
const RETRY_DELAYS_MS = [20, 100];
/** Failures that follow each other so closely have a common cause, which no pause would outlast. */
const BURST_MS = 1_000;
/** How long failures are collected before they are committed. */
const COLLECT_MS = 1_000;

/**
 * One transaction's share of a list of events.
 *
 * @internal
 */
export interface Attempt {
  readonly events: readonly RecordedEvent[];
  /** The events that have failed in earlier attempts and must not be handled again, with their errors. */
  readonly failed: ReadonlyMap<RecordedEvent, unknown>;
  /** Runs an event's handler, and notes how it ends. */
  readonly track: (
    event: RecordedEvent,
    transaction: Transaction<unknown>,
    handle: () => Promise<void>,
  ) => Promise<void>;
}

/**
 * Finds the events that make a transaction fail. It uses no savepoints, which some libraries' sessions do not survive.
 *
 * @internal
 */
export class Attempts {
  private burstUntil = 0;

  constructor(private readonly pause: (millis: number) => Promise<void>) {}

  /**
   * Commits as many of the leading events as succeed together, or may be left out.
   *
   * @param mayLeaveOut decides about an event that keeps failing through no fault of the database; if not, this rejects
   *   once the failures before that event are committed
   */
  async commitLeading<R>(
    all: readonly RecordedEvent[],
    mayLeaveOut: (event: RecordedEvent, cause: unknown) => boolean,
    transact: (attempt: Attempt) => Promise<R>,
  ): Promise<R> {
    const failed = new Map<RecordedEvent, unknown>();
    const commitAt = clock.now() + COLLECT_MS;
    for (let events = all, retries = 0; ;) {
      const started: RecordedEvent[] = [];
      const handler = { hasThrown: false, isConnected: false };
      const track: Attempt['track'] = async (event, transaction, handle) => {
        started.push(event);
        try {
          await handle();
        } catch (error) {
          handler.hasThrown = true;
          // The handler may have called another service.
          handler.isConnected = isNetworkFault(error) && (await isUsable(transaction));
          throw error;
        }
      };
      try {
        return await transact({ events, failed, track });
      } catch (cause) {
        const event = handler.hasThrown ? started.at(-1) : started[started.length >> 1];
        if (!event) throw cause;
        const delayMs = clock.now() < this.burstUntil || deferralIn(cause) ? undefined : RETRY_DELAYS_MS[retries];
        // Leaving the event out reorders sources, which a fault of the whole database must not do.
        const isOfDatabase = isDatabaseFault(cause) || (isNetworkFault(cause) && !handler.isConnected);
        // An event is blamed only if it has failed alone, because an earlier handler may have swallowed an error.
        if (event !== started[0]) events = events.slice(0, events.indexOf(event));
        else if (delayMs !== undefined) await this.pause(delayMs).then(() => retries++);
        else if (!isOfDatabase && mayLeaveOut(event, cause)) {
          failed.set(event, cause);
          this.burstUntil = clock.now() + BURST_MS;
          if (clock.now() >= commitAt) events = events.slice(0, events.indexOf(event) + 1);
        } else if (failed.size > 0 && event !== events[0]) events = events.slice(0, events.indexOf(event));
        else throw cause;
      }
    }
  }
}

function isUsable(transaction: Transaction<unknown>): Promise<boolean> {
  return transaction.rows('SELECT 1').then(
    () => true,
    () => false,
  );
}
