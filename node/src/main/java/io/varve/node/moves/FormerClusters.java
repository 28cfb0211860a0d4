package io.varve.node.moves;

import io.varve.node.records.MoveRecord;
import io.varve.node.removal.ErasureRecord;
import io.varve.proto.v1.FormerCluster;
import io.varve.proto.v1.GetErasureStatusResponse;
import io.varve.statemachine.LogReader;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Tracks the clusters that had this cluster's logs before, which it cannot purge. Thread-safe. */
final class FormerClusters {
  private static final int MAX_LISTED = 1_000;

  private final LogReader defaultLog;

  /** Those with a copy come first. */
  private final Supplier<List<FormerCluster>> all;

  // Guarded by this, and filled only while a move is unfinished.
  private final Set<String> erasedLogs = new HashSet<>();
  private long scannedUpTo;

  FormerClusters(LogReader defaultLog) {
    this.defaultLog = defaultLog;
    this.all =
        MoveRecord.ALL.follow(
            defaultLog,
            records ->
                records
                    .filter(record -> record.move().getMovedTo().isEmpty())
                    .flatMap(FormerClusters::of)
                    .sorted(Comparator.comparing(former -> !former.getHasCopy()))
                    .toList());
  }

  /** Lists them in a status, and as pending if their copy may have data that was erased here. */
  GetErasureStatusResponse addTo(GetErasureStatusResponse status, Predicate<String> visible) {
    List<FormerCluster> clusters = all.get();
    GetErasureStatusResponse.Builder result = status.toBuilder();
    clusters.stream()
        .filter(former -> visible.test(former.getLog()))
        .limit(MAX_LISTED)
        .forEach(result::addFormerClusters);
    // Clients of every release take an empty pending list to mean that the data is gone.
    clusters.stream()
        .takeWhile(FormerCluster::getHasCopy)
        .filter(former -> visible.test(former.getLog()) && hasErasures(former.getLog()))
        .limit(MAX_LISTED)
        .forEach(former ->
            result
                .addPendingBuilder()
                .setId(former.getClusterId())
                .setState(
                    "this former cluster keeps a copy of "
                        + former.getLog()
                        + " until you run 'varve log move "
                        + former.getLog()
                        + " --to HOST:PORT --finish' there"));
    return result.build();
  }

  private synchronized boolean hasErasures(String log) {
    long head = defaultLog.head();
    if (head > scannedUpTo) {
      ErasureRecord.REQUESTED_HERE.forEachAfter(
          defaultLog, scannedUpTo, record -> erasedLogs.add(record.log()));
      scannedUpTo = head;
    }
    return erasedLogs.contains(log);
  }

  private static Stream<FormerCluster> of(MoveRecord record) {
    List<String> clusters = record.move().getFormerClustersList();
    return clusters.stream()
        .map(id ->
            FormerCluster.newBuilder()
                .setLog(record.log())
                .setClusterId(id)
                .setHasCopy(
                    record.move().getFormerCopy() && id.equals(clusters.get(clusters.size() - 1)))
                .build());
  }
}
