package io.varve.node.pipeline;

import io.varve.node.config.OwnQuota;

/**
 * What each log beside the default one may take.
 *
 * @param appendsPerSecond 0 = any number
 * @param bytes how large its events may become in the leader's store; 0 = any size
 */
public record LogQuota(int appendsPerSecond, long bytes) {
  public static final LogQuota NONE = new LogQuota(0, 0);

  /** This, but for what a log has of its own. */
  public LogQuota with(OwnQuota own) {
    return new LogQuota(
        (int)
            Math.min(
                OwnQuota.MOST_APPENDS_PER_SECOND, own.appendsPerSecond().orElse(appendsPerSecond)),
        own.bytes().orElse(bytes));
  }
}
