package io.varve.node.routing;

/** Shortens deadlines at each hop, so that a specific error reaches the caller in time. */
public final class DeadlineMargin {

  private static final long MAX_MARGIN_MILLIS = 500;

  private DeadlineMargin() {}

  /**
   * How much earlier than its caller a node gives up: an eighth of what is left, 500 ms at most.
   */
  public static long marginMillis(long leftMillis) {
    return Math.min(Math.max(leftMillis, 0) / 8, MAX_MARGIN_MILLIS);
  }
}
