/** What every call takes. */
export interface CallOptions {
  /** Ends the call with `ABORTED`, or with `OUTCOME_UNKNOWN` if it is an append that was sent. */
  signal?: AbortSignal;
  /** Instead of the client's `timeoutMs`. */
  timeoutMs?: number;
}

/** How fresh an answer must be. By default it has all that was acknowledged before the call. */
export interface FreshnessOptions extends CallOptions {
  /** Whether a node may answer from what it has, without asking the leader. */
  local?: boolean;
  /** Answer only once the node has this position. */
  atLeast?: bigint;
}

/** What a call takes that destroys data. */
export interface DryRunOptions extends CallOptions {
  /** Only count what would be affected. */
  dryRun?: boolean;
}
