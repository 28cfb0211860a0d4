package io.varve.node.routing;

import java.time.Duration;

/**
 * Limits of append routing.
 *
 * @param maxHeldAppends unanswered appends per node, across all callers
 * @param maxHeldBytes their total size
 * @param tick the polling interval of sessions that wait for a leader or its responses
 */
public record RoutingOptions(int maxHeldAppends, long maxHeldBytes, Duration tick) {

  public RoutingOptions {
    // NodeConfigFile has the ranges of the configurable settings.
    if (tick.toNanos() <= 0) {
      throw new IllegalArgumentException("tick must be positive");
    }
  }

  public static RoutingOptions defaults() {
    return new RoutingOptions(131_072, 256L << 20, Duration.ofMillis(20));
  }
}
