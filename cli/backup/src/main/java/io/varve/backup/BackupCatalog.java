package io.varve.backup;

import com.google.common.collect.Streams;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreSummary;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.UUID;

/**
 * A target's backups, grouped by log identity, with the most recently backed-up identity last.
 * Within an identity they are ordered by their last Raft entry; those without a {@linkplain
 * Backup#summary summary} by the default log's head. The order does not rely on timestamps, because
 * the clock of the machine that took a backup may have been wrong.
 */
public final class BackupCatalog {
  /** The timestamp only breaks ties, as between backups without a sequence number. */
  private static final Comparator<Backup> AS_WRITTEN =
      Comparator.comparingLong(Backup::sequence).thenComparing(Backup::taken);

  private static final Comparator<Backup> BY_RAFT_ENTRY =
      Comparator.comparing(
              (Backup backup) -> backup.summary().orElseThrow(),
              Comparator.comparingLong(StoreSummary::getRaftTerm)
                  .thenComparingLong(StoreSummary::getRaftIndex))
          .thenComparing(AS_WRITTEN);

  private final List<Backup> backups;
  private final Lineage lineage;

  BackupCatalog(List<Backup> unordered, Lineage lineage) {
    this.lineage = lineage;
    Map<UUID, Backup> lastOfLog = new HashMap<>();
    unordered.stream()
        .sorted(AS_WRITTEN)
        .forEach(backup -> lastOfLog.put(backup.logIdentity(), backup));
    List<Backup> byHead =
        unordered.stream()
            .sorted(
                Comparator.comparing(
                        (Backup backup) -> lastOfLog.get(backup.logIdentity()), AS_WRITTEN)
                    .thenComparing(Backup::logIdentity)
                    .thenComparingLong(Backup::head)
                    .thenComparing(AS_WRITTEN))
            .toList();
    // No single comparator orders both kinds, so those with a summary exchange places.
    Map<UUID, Queue<Backup>> summarized = new HashMap<>();
    byHead.stream()
        .filter(backup -> backup.summary().isPresent())
        .forEach(backup ->
            summarized
                .computeIfAbsent(backup.logIdentity(), log -> new PriorityQueue<>(BY_RAFT_ENTRY))
                .add(backup));
    List<Backup> ordered = new ArrayList<>(byHead);
    ordered.replaceAll(backup ->
        backup.summary().isPresent() ? summarized.get(backup.logIdentity()).remove() : backup);
    this.backups = List.copyOf(ordered);
  }

  /** Returns all backups, oldest first. */
  public List<Backup> all() {
    return backups;
  }

  /** Returns one log's backups, oldest first. */
  public List<Backup> of(UUID log) {
    return backups.stream().filter(backup -> backup.logIdentity().equals(log)).toList();
  }

  /** Returns the latest backup of the log that a store belongs to. */
  public Optional<Backup> latestOf(StoreCopy copy) {
    return Streams.findLast(of(Ids.of(copy.getLogIdentity())).stream());
  }

  /** Returns the most recently written backup. */
  public Optional<Backup> lastWritten() {
    return backups.stream().max(AS_WRITTEN);
  }

  /** Returns the backups that are listed before this one, but may have more history. */
  public List<Backup> possiblyNewerThan(Backup backup) {
    return of(backup.logIdentity()).stream()
        .takeWhile(earlier -> !earlier.equals(backup))
        .filter(earlier -> earlier.mayBeNewerThan(backup))
        .toList();
  }

  /**
   * Returns the newest backup of each history, the most recently written last. A restored log
   * supersedes its ancestor, unless that was backed up again afterwards. Several results mean that
   * the target holds unrelated logs, or forks of one.
   */
  public List<Backup> newestOfEachHistory() {
    Map<UUID, Backup> newest = new LinkedHashMap<>();
    backups.forEach(backup -> newest.put(backup.logIdentity(), backup));
    return newest.values().stream()
        .filter(backup ->
            newest.keySet().stream().noneMatch(log -> supersedes(log, backup.logIdentity())))
        .toList();
  }

  private boolean supersedes(UUID log, UUID other) {
    return lineage.descends(log, other)
        && AS_WRITTEN.compare(
                Collections.min(of(log), AS_WRITTEN), Collections.max(of(other), AS_WRITTEN))
            > 0;
  }

  /** Whether a branch has no backups left, even of descendants, while a fork of it has. */
  boolean isAbandoned(UUID branch) {
    return backups.stream()
            .map(backup -> backup.unconfirmedBranch().orElse(backup.logIdentity()))
            .noneMatch(log -> log.equals(branch) || lineage.descends(log, branch))
        && backups.stream()
            .anyMatch(backup ->
                lineage.sharedUpTo(backup.logIdentity(), branch).orElse(Long.MAX_VALUE)
                    < backup.head());
  }

  /** Whether a branch was restored from a backup's log, which has not been backed up since. */
  boolean hasReplaced(UUID branch, Backup backup) {
    return lineage.descends(branch, backup.logIdentity())
        && newestOfEachHistory().stream()
            .noneMatch(newest -> newest.logIdentity().equals(backup.logIdentity()));
  }

  /** Whether two backups are of the same history, or of forks of one. */
  public boolean areRelated(Backup one, Backup other) {
    return lineage.related(one.logIdentity(), other.logIdentity());
  }
}
