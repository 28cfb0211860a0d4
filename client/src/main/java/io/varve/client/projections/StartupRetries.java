package io.varve.client.projections;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the one retry that a runner gives the sources that were parked before it started. It
 * outlives the runner's workers. Thread-safe.
 */
final class StartupRetries {
  private record Source(ProjectionPartition partition, String name) {}

  private final Set<ProjectionPartition> claimed = ConcurrentHashMap.newKeySet();
  private final Set<Source> pending = ConcurrentHashMap.newKeySet();

  boolean isRequested(ProjectionPartition partition) {
    return claimed.contains(partition);
  }

  void requested(ProjectionPartition partition, Iterable<ParkedSource> sources) {
    claimed.add(partition);
    sources.forEach(source -> pending.add(new Source(partition, source.source())));
  }

  /** Whether a source's current replay is that retry. */
  boolean isPending(ProjectionPartition partition, String source) {
    return pending.contains(new Source(partition, source));
  }

  void ended(ProjectionPartition partition, String source) {
    pending.remove(new Source(partition, source));
  }
}
