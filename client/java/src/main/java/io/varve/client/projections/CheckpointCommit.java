package io.varve.client.projections;

import java.util.List;
import java.util.Objects;

/**
 * A checkpoint update that a store must apply atomically.
 *
 * @param partition the partition
 * @param token the runner's fencing token for the partition
 * @param fromPosition the expected current position; a mismatch means that another runner has moved
 *     the checkpoint
 * @param toPosition the new position; at least {@code fromPosition}
 * @param changes the changes to parked sources, in order
 */
public record CheckpointCommit(
    ProjectionPartition partition,
    long token,
    long fromPosition,
    long toPosition,
    List<Change> changes) {

  public CheckpointCommit {
    Objects.requireNonNull(partition, "partition");
    changes = List.copyOf(changes);
    if (fromPosition < 0 || toPosition < fromPosition) {
      throw new IllegalArgumentException(
          "a checkpoint cannot be negative or move backwards: "
              + fromPosition
              + " to "
              + toPosition);
    }
  }

  /** A change to one parked source. */
  public sealed interface Change {}

  /**
   * Parks a source, or replaces the record of a parked one. If the stored action differs from
   * {@code acted}, it was requested in the meantime and must be kept.
   *
   * @param parked the record to store
   * @param acted the action that led to this change
   */
  public record Park(ParkedSource parked, ParkedAction acted) implements Change {
    public Park {
      Objects.requireNonNull(parked, "parked");
      Objects.requireNonNull(acted, "acted");
    }
  }

  /**
   * Adds events to an already parked source, keeping any requested action.
   *
   * @param source the source
   * @param lastPosition the position of the newest parked event
   * @param events the new total of parked events
   */
  public record Extend(String source, long lastPosition, long events) implements Change {
    public Extend {
      Objects.requireNonNull(source, "source");
    }
  }

  /**
   * Unparks a source.
   *
   * @param source the source
   */
  public record Release(String source) implements Change {
    public Release {
      Objects.requireNonNull(source, "source");
    }
  }
}
