import type { Filter } from '../filters.js';
import type { CallOptions } from '../options.js';

/** What must hold, just before an append's own events, for the append to land. */
export type Condition =
  /** The source has exactly this version; `0n` means that it has no event. */
  | { source: string; version: bigint }
  /** The source has events, or has none. */
  | { source: string; exists: boolean }
  /** A concurrency scope: no event that matches has landed after this position. */
  | { filter: Filter; after: bigint };

/** Names one append across its retries. Store all fields, and use them unchanged for every attempt. */
export interface AppendId {
  /** A UUID. */
  readonly id: string;
  /** A head that was known before the first attempt. */
  readonly knownPosition: bigint;
  /** The W3C trace context that every attempt adds to its events' metadata. Default: none. */
  readonly traceparent?: string | undefined;
}

export interface AppendOptions extends CallOptions {
  /** At most 64, which must all hold. */
  conditions?: readonly Condition[];
  /** From `newAppendId()` or an `OutcomeUnknownError`. Default: a new one. */
  appendId?: AppendId;
}

/** An append has landed. `JSON.stringify` writes its bigints as numbers, and `versions` as an object. */
export interface Appended {
  /** The position of its first event; `0n` if it appended none. */
  readonly firstPosition: bigint;
  /** The position of its last event; `0n` if it appended none. */
  readonly lastPosition: bigint;
  /** The new version of each source that it appended to. */
  readonly versions: ReadonlyMap<string, bigint>;
  /** When the log recorded it, cut to milliseconds. */
  readonly recorded: Date;
  /** Whether this is the original answer to an earlier attempt with the same id. */
  readonly replayed: boolean;
  /** Whether the earlier attempt's events are erased or expired, and so were not compared with these. */
  readonly uncompared: boolean;
  /** Whether this is a reaction to an event that was reacted to before, so that nothing was appended. */
  readonly doneBefore: boolean;
  /** With `doneBefore`: the event had no reaction, but was erased. */
  readonly causeErased?: true;
}

/** A condition that did not hold. */
export interface FailedCondition {
  /** Its index in `conditions`. */
  readonly index: number;
  readonly condition: Condition;
  /** For a condition on a source: the version that it has. */
  readonly foundVersion: bigint;
  /** The newest event that is in the way, if there is one. */
  readonly newest: { position: bigint; source: string; type: string } | undefined;
}
