package io.varve.client.projections;

import java.util.List;

/**
 * The stored progress of one partition of a projection.
 *
 * @param partition the partition
 * @param token the owner's fencing token; 0 if the partition was never claimed
 * @param position all events of the partition up to this position are applied, parked or skipped
 * @param parked the partition's parked sources, ordered by source
 */
public record Checkpoint(
    ProjectionPartition partition, long token, long position, List<ParkedSource> parked) {
  public Checkpoint {
    parked = List.copyOf(parked);
    if (token < 0 || position < 0) {
      throw new IllegalArgumentException(
          "token and position must not be negative: token " + token + ", position " + position);
    }
  }
}
