import { DAY_MS, integer, text } from './checks.js';
import { type EventFields, type NewEvent, TIMER } from './events.js';
import type * as pb from './generated/varve/v1/event.js';
import type { PendingTimer as WirePendingTimer } from './generated/varve/v1/log_service.js';
import { asBuffer, toDate, toDuration, toMillis, toTimestamp } from './wire.js';

const MAX_DELAY_MS = 36_525 * DAY_MS;

/** The source moves into the timer, so that a copy that has lost the timer is rejected, not appended at once. */
function entry(event: NewEvent, name: string, action: Pick<pb.Timer, 'at' | 'delay' | 'cancel'>): NewEvent {
  const timer = { source: text('source', event.source), name: text('name', name), ...action };
  return Object.assign({ ...event, source: '' }, { [TIMER]: timer });
}

/**
 * Makes entries that set or cancel timers. Append them, or return them from a decider, among the events. A timer is
 * identified by its log, source and name, and fires once, by appending its event. Needs format level 6.
 */
export const Timer = {
  /** Sets or replaces a timer that is due 0 ms to 100 years after the append's recorded time. */
  after(delayMs: number, name: string, event: NewEvent): NewEvent {
    return entry(event, name, { delay: toDuration(integer('delayMs', delayMs, 0, MAX_DELAY_MS)) });
  },
  /** Sets or replaces a timer that is due at a time; a past one fires at once. */
  at(due: Date, name: string, event: NewEvent): NewEvent {
    return entry(event, name, { at: toTimestamp('due', due) });
  },
  /** Cancels a timer, if it is pending. */
  cancel(source: string, name: string): NewEvent {
    return entry({ source, type: '' }, name, { cancel: true });
  },
};

/** A timer that has not fired yet. */
export interface PendingTimer {
  readonly name: string;
  /** When it fires, cut to milliseconds. */
  readonly due: Date;
  /** The event that it will append, with the timer's source. */
  readonly event: Readonly<EventFields> & { readonly data: Buffer; readonly metadata: Buffer };
}

/** @internal */
export function toPendingTimer({ name, due, event }: WirePendingTimer): PendingTimer {
  const fields = { ...(event as pb.NewEvent) };
  delete fields.timer;
  delete fields.share;
  return {
    name,
    due: new Date(toMillis(due)),
    event: {
      ...fields,
      data: asBuffer(fields.data),
      metadata: asBuffer(fields.metadata),
      occurred: toDate(fields.occurred),
    },
  };
}
