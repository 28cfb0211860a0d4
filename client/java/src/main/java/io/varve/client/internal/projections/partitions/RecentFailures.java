package io.varve.client.internal.projections.partitions;

import io.varve.client.internal.projections.definition.ProjectionDefinition;
import io.varve.client.internal.projections.failures.HandlerFailure;
import io.varve.client.internal.projections.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * The kinds of exception that a runner has just retried in vain. A bug fails many sources alike,
 * and backing off for each would hold up the healthy ones for minutes. Thread-safe.
 */
final class RecentFailures {
  /** Then an event gets the full backoff again, which also slows down parking during an outage. */
  private static final Duration MEMORY = Duration.ofSeconds(10);

  private final Clock clock;

  /** Guarded by this. */
  private final Map<Class<?>, Long> exhaustedNanos = new HashMap<>();

  RecentFailures(Clock clock) {
    this.clock = clock;
  }

  /** Whether a failure is not worth a backoff. An explicit retry policy always applies in full. */
  synchronized boolean repeats(ProjectionDefinition<?> projection, HandlerFailure failure) {
    return projection.hasDefaultRetry() && !failure.isTransient() && isRecent(failure);
  }

  /** Records that an event has used up its attempts. */
  synchronized void exhausted(HandlerFailure failure) {
    if (!isRecent(failure)) {
      exhaustedNanos.put(failure.reason().getClass(), clock.nanoTime());
    }
  }

  private boolean isRecent(HandlerFailure failure) {
    exhaustedNanos.values().removeIf(at -> clock.nanoTime() - at > MEMORY.toNanos());
    return exhaustedNanos.containsKey(failure.reason().getClass());
  }
}
