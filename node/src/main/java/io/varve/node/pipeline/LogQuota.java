package io.varve.node.pipeline;

import io.varve.node.config.QuotaOverride;

/**
 * The quota of each non-default log.
 *
 * @param appendsPerSecond 0 = unlimited
 * @param bytes the maximum size of the log's events in the leader's store; 0 = unlimited
 */
public record LogQuota(int appendsPerSecond, long bytes) {
  public static final LogQuota NONE = new LogQuota(0, 0);

  /** Returns this quota with a log's overrides applied. */
  public LogQuota with(QuotaOverride own) {
    return new LogQuota(
        (int)
            Math.min(
                QuotaOverride.MAX_APPENDS_PER_SECOND,
                own.appendsPerSecond().orElse(appendsPerSecond)),
        own.bytes().orElse(bytes));
  }
}
