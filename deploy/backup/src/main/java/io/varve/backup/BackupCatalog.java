package io.varve.backup;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A target's backups, ordered by head within each log, with the most recently backed-up log last.
 * The order does not rely on timestamps, because the clock of the machine that took a backup may
 * have been wrong.
 */
public final class BackupCatalog {
  /** The timestamp only breaks ties, as between backups without a sequence number. */
  private static final Comparator<Backup> AS_WRITTEN =
      Comparator.comparingLong(Backup::sequence).thenComparing(Backup::taken);

  private final List<Backup> backups;
  private final Lineage lineage;

  BackupCatalog(List<Backup> unordered, Lineage lineage) {
    this.lineage = lineage;
    Map<UUID, Backup> lastOfLog = new HashMap<>();
    unordered.stream()
        .sorted(AS_WRITTEN)
        .forEach(backup -> lastOfLog.put(backup.logIdentity(), backup));
    this.backups =
        unordered.stream()
            .sorted(
                Comparator.comparing(
                        (Backup backup) -> lastOfLog.get(backup.logIdentity()), AS_WRITTEN)
                    .thenComparing(Backup::logIdentity)
                    .thenComparingLong(Backup::head)
                    .thenComparing(AS_WRITTEN))
            .toList();
  }

  /** Returns all backups, oldest first. */
  public List<Backup> all() {
    return backups;
  }

  /** Returns one log's backups, oldest first. */
  public List<Backup> of(UUID log) {
    return backups.stream().filter(backup -> backup.logIdentity().equals(log)).toList();
  }

  /** Returns the most recently written backup that matches. */
  public Optional<Backup> lastWritten(Predicate<Backup> test) {
    return backups.stream().filter(test).max(AS_WRITTEN);
  }

  /**
   * Returns the newest backup of each history, the most recently written last. A restored log
   * counts as newer than its ancestor. Several results mean that the target holds unrelated logs.
   */
  public List<Backup> newestOfEachHistory() {
    Set<UUID> logs = backups.stream().map(Backup::logIdentity).collect(Collectors.toSet());
    List<Backup> newest = new ArrayList<>();
    for (Backup backup : backups) {
      if (logs.stream().noneMatch(log -> lineage.descends(log, backup.logIdentity()))) {
        newest.removeIf(earlier -> lineage.related(earlier.logIdentity(), backup.logIdentity()));
        newest.add(backup);
      }
    }
    return newest;
  }
}
