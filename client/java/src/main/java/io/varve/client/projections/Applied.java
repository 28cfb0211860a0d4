package io.varve.client.projections;

import java.util.Set;

/**
 * Confirms that all events up to a position have been applied, except parked ones.
 *
 * @param position the awaited position
 * @param parked the sources that had parked events at or before that position when it was reached;
 *     readers do not see those events. Normally empty
 */
public record Applied(long position, Set<String> parked) {
  public Applied {
    parked = Set.copyOf(parked);
  }
}
