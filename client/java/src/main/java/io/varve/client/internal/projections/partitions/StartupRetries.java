package io.varve.client.internal.projections.partitions;

import io.varve.client.projections.ParkedSource;
import io.varve.client.projections.ProjectionPartition;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Tracks the one retry that a runner gives the sources that were parked before it started. It
 * outlives the runner's workers. Thread-safe.
 */
public final class StartupRetries {
  private record Source(ProjectionPartition partition, String name) {}

  private final Set<ProjectionPartition> claimed = ConcurrentHashMap.newKeySet();
  private final Set<Source> pending = ConcurrentHashMap.newKeySet();

  boolean isRequested(ProjectionPartition partition) {
    return claimed.contains(partition);
  }

  void requested(ProjectionPartition partition, Iterable<ParkedSource> sources) {
    sources.forEach(source -> pending.add(new Source(partition, source.source())));
    claimed.add(partition);
  }

  /** Whether a source's current replay is that retry. */
  boolean isPending(ProjectionPartition partition, String source) {
    return pending.contains(new Source(partition, source));
  }

  public boolean haveEnded() {
    return !claimed.isEmpty() && pending.isEmpty();
  }

  /** Ends the retries of a partition, except those that are still requested. */
  void update(ProjectionPartition partition, Predicate<String> isRequested) {
    pending.removeIf(
        source -> source.partition.equals(partition) && !isRequested.test(source.name));
  }
}
