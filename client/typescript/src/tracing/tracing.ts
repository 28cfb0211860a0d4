import type { Appended } from '../append/types.js';
import type { RecordedEvent } from '../events.js';

/** Creates a client's spans. Get one from `openTelemetry()` of `varve-client/opentelemetry`. */
export interface Tracing {
  /** The active W3C `traceparent`; undefined outside a trace. */
  traceparent(): string | undefined;
  /** Runs a subscriber's work in the event's trace, if it has one. Returns or throws what the work does. */
  project<T>(name: string, event: RecordedEvent, work: () => T | Promise<T>): Promise<T>;
  /**
   * Starts the work synchronously, which keeps appends in order.
   *
   * @internal
   */
  append(log: string, events: number, work: () => Promise<Appended>): Promise<Appended>;
  /** @internal */
  decide(work: () => Promise<Appended | undefined>): Promise<Appended | undefined>;
  /** @internal */
  process(
    group: string,
    event: RecordedEvent,
    delivery: { log: string; attempt: number },
    work: () => Promise<void>,
  ): Promise<void>;
}

/** @internal */
export const NO_TRACING: Tracing = {
  traceparent: () => undefined,
  project: async (_name, _event, work) => work(),
  append: (_log, _events, work) => work(),
  decide: (work) => work(),
  process: (_group, _event, _delivery, work) => work(),
};
