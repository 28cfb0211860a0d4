package io.varve.client.internal.projections.partitions;

import io.varve.client.projections.ProjectionMetrics;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;

/** A runner's metric counters. Thread-safe. */
public final class Counters {
  public final LongAdder applied;
  final LongAdder retried;
  final LongAdder parked;
  final LongAdder skipped;
  final LongAdder fenced;
  final LongAdder storeFailures;

  /** Creates counters that also add to {@code totals}. */
  public Counters(Optional<Counters> totals) {
    applied = counter(totals, all -> all.applied);
    retried = counter(totals, all -> all.retried);
    parked = counter(totals, all -> all.parked);
    skipped = counter(totals, all -> all.skipped);
    fenced = counter(totals, all -> all.fenced);
    storeFailures = counter(totals, all -> all.storeFailures);
  }

  private static LongAdder counter(Optional<Counters> totals, Function<Counters, LongAdder> which) {
    return new LongAdder() {
      private static final long serialVersionUID = 1L;

      @Override
      public void add(long count) {
        super.add(count);
        totals.map(which).ifPresent(total -> total.add(count));
      }
    };
  }

  public ProjectionMetrics with(
      int parkedSources, int blocked, int partitions, long position, long head) {
    return new ProjectionMetrics(
        applied.sum(),
        retried.sum(),
        parked.sum(),
        skipped.sum(),
        fenced.sum(),
        storeFailures.sum(),
        parkedSources,
        blocked,
        partitions,
        position,
        head,
        head - position);
  }
}
