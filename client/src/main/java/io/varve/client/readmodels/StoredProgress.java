package io.varve.client.readmodels;

import io.varve.client.DeadlineExceededException;
import io.varve.client.projections.Applied;
import io.varve.client.projections.Checkpoint;
import io.varve.client.projections.ParkedSource;
import io.varve.client.projections.Projection;
import io.varve.client.projections.ProjectionException;
import java.util.List;
import java.util.stream.Collectors;

/** A projection's progress on all instances, according to its checkpoints. Thread-safe. */
record StoredProgress(Projection<?> projection) {
  private static final long POLL_MILLIS = 100;

  int liveGeneration() {
    return projection.store().liveGeneration(projection.name()).orElse(0);
  }

  /** The average position of this generation's partitions. */
  long position() {
    return checkpoints(projection.generation()).stream().mapToLong(Checkpoint::position).sum()
        / projection.partitions();
  }

  private List<Checkpoint> checkpoints(int generation) {
    return projection.store().checkpoints(projection.name(), generation);
  }

  /** Polls until the live generation has reached a position. The deadline is a {@code nanoTime}. */
  Applied awaitLive(long position, long deadline) {
    while (true) {
      List<Checkpoint> all = checkpoints(liveGeneration());
      if (!all.isEmpty() && all.stream().allMatch(one -> one.position() >= position)) {
        return new Applied(
            position,
            all.stream()
                .flatMap(one -> one.parked().stream())
                .filter(parked -> parked.firstPosition() <= position)
                .map(ParkedSource::source)
                .collect(Collectors.toSet()));
      }
      if (System.nanoTime() - deadline >= 0) {
        throw new DeadlineExceededException(
            "the read model '%s' was reset or replaced, or waits for a newer release, and has not reached position %s in time"
                .formatted(projection.name(), position),
            null);
      }
      try {
        Thread.sleep(POLL_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new ProjectionException("interrupted while waiting for position " + position, e);
      }
    }
  }
}
