package io.varve.client.internal;

import io.varve.client.Erasures.Expired;
import io.varve.client.Erasures.Report;
import io.varve.proto.v1.EraseResponse;
import io.varve.sources.TimerRecords;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Sums up the steps of one erasure. */
final class ErasureTotals {
  private final SourceCount sources = new SourceCount();
  private final Set<String> blockedGroups = new TreeSet<>();
  private final Set<String> relatedLogs = new TreeSet<>();
  private long erased;
  private long unprovable;
  private long unindexable;
  private Expired expired = Expired.NONE;

  void add(EraseResponse step) {
    if (step.getMayMatchExpired()) {
      mayMatchExpired();
    }
    erased += step.getErased();
    unprovable += step.getUnprovable();
    blockedGroups.addAll(step.getBlockedGroupsList());
    relatedLogs.addAll(step.getRelatedLogsList());
  }

  void addSource(String source) {
    sources.add(TimerRecords.owner(source));
  }

  void coversExpired() {
    expired = Expired.COVERED;
  }

  /** Returns whether this is the first sign of expired events. */
  boolean mayMatchExpired() {
    boolean first = expired == Expired.NONE;
    if (first) {
      expired = Expired.UNIDENTIFIED;
    }
    return first;
  }

  /** Replaces the count of the previous pass. */
  void setUnindexable(long events) {
    unindexable = events;
  }

  /** The number of erased or changed events, including timers' records. */
  long erased() {
    return erased;
  }

  Report report(long events, boolean clusterCoversExpired) {
    return new Report(
        events,
        unprovable,
        sources.count(),
        sources.first(),
        clusterCoversExpired || expired == Expired.NONE ? expired : Expired.NOT_COVERED,
        List.copyOf(blockedGroups),
        List.copyOf(relatedLogs),
        unindexable);
  }
}
