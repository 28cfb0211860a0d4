package io.varve.client.internal;

import io.varve.client.Erasures.Expired;
import io.varve.client.Erasures.Report;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.EraseResponse;
import io.varve.sources.TimerRecords;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/** Groups the events of one erasure into atomic requests, and sums up the answers. */
final class ErasureSteps {
  private static final int MAX_POSITIONS = 4_096;

  /** Every node reads and hashes a step's events, and applies nothing else meanwhile. */
  private static final long MAX_BYTES = 128 << 20;

  /** Keeps the source names well within the message size limit. */
  private static final int MAX_WHOLE_SOURCES = 1_000;

  private final EraseRequest template;
  private final Function<EraseRequest.Builder, EraseResponse> call;
  private final SourceCount sources = new SourceCount();
  private final Set<String> blockedGroups = new TreeSet<>();
  private final Set<String> relatedLogs = new TreeSet<>();
  private final boolean coversExpired;
  private EraseRequest.Builder next;
  private long nextBytes;
  private long found;
  private long erased;
  private long unprovable;
  private long unindexable;
  private Expired expired = Expired.NONE;

  /** Makes a dry run to report a missing right, format level or reason before reading anything. */
  ErasureSteps(EraseRequest template, Function<EraseRequest.Builder, EraseResponse> call) {
    this.template = template;
    this.call = call;
    this.next = template.toBuilder();
    this.coversExpired = call.apply(template.toBuilder().setDryRun(true)).getCoversExpired();
  }

  /** Validates all positions with the leader before any is erased. */
  void check(List<Long> positions) {
    for (int from = 0; from < positions.size(); from += MAX_POSITIONS) {
      List<Long> some = positions.subList(from, Math.min(positions.size(), from + MAX_POSITIONS));
      EraseResponse unused = call.apply(template.toBuilder().setDryRun(true).addAllPositions(some));
    }
  }

  void add(long position, String source, int bytes) {
    if (next.getPositionsCount() == MAX_POSITIONS || nextBytes + bytes > MAX_BYTES) {
      flush();
    }
    next.addPositions(position);
    nextBytes += bytes;
    sources.add(TimerRecords.owner(source));
    found++;
  }

  /** Covers the expired events of a source whose other events have all been added. */
  void addWholeSource(String source) {
    expired = Expired.COVERED;
    if (next.addWholeSources(source).getWholeSourcesCount() == MAX_WHOLE_SOURCES) {
      flush();
    }
  }

  /** Records, once, that the selection may match expired events. */
  void mayMatchExpired() {
    if (expired == Expired.NONE) {
      expired = Expired.UNIDENTIFIED;
      next.setMayMatchExpired(true);
    }
  }

  /** Replaces the count of the previous pass. */
  void setUnindexable(long events) {
    unindexable = events;
  }

  void flush() {
    if (!next.build().equals(template)) {
      // A retry skips what an earlier attempt erased, so the report comes from a dry run.
      EraseResponse planned = call.apply(next.clone().setDryRun(true));
      next.setMayMatchExpired(next.getMayMatchExpired() || planned.getMayMatchExpired());
      EraseResponse answer =
          template.getDryRun() ? planned : call.apply(next).toBuilder().mergeFrom(planned).build();
      if (answer.getMayMatchExpired() && expired == Expired.NONE) {
        expired = Expired.UNIDENTIFIED;
      }
      erased += answer.getErased();
      unprovable += answer.getUnprovable();
      blockedGroups.addAll(answer.getBlockedGroupsList());
      relatedLogs.addAll(answer.getRelatedLogsList());
      next = template.toBuilder();
      nextBytes = 0;
    }
  }

  /** How many events were added so far. */
  long found() {
    return found;
  }

  Report report() {
    return new Report(
        erased,
        unprovable,
        sources.count(),
        sources.first(),
        coversExpired || expired == Expired.NONE ? expired : Expired.NOT_COVERED,
        List.copyOf(blockedGroups),
        List.copyOf(relatedLogs),
        unindexable);
  }
}
