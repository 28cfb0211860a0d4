package io.varve.node.pipeline;

/**
 * What each log beside the default one may take.
 *
 * @param appendsPerSecond 0 = any number
 * @param bytes how large its events may become in the leader's store; 0 = any size
 */
public record LogQuota(int appendsPerSecond, long bytes) {
  public static final LogQuota NONE = new LogQuota(0, 0);
}
