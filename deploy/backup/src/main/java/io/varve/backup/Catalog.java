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
 * The backups of a target, in the order of what they hold: those of one log by their heads, and the
 * logs by which was written to last. No clock decides anything, as the machine that made a backup
 * may have had a wrong one.
 */
public final class Catalog {
  /** The time only orders those that were not counted. */
  private static final Comparator<Backup> AS_WRITTEN =
      Comparator.comparingLong(Backup::sequence).thenComparing(Backup::taken);

  private final List<Backup> backups;
  private final Lineage lineage;

  Catalog(List<Backup> unordered, Lineage lineage) {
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

  /** All of them, oldest first. */
  public List<Backup> all() {
    return backups;
  }

  /** Those of one log, oldest first. */
  public List<Backup> of(UUID log) {
    return backups.stream().filter(backup -> backup.logIdentity().equals(log)).toList();
  }

  /** Of those that pass a test, the one that was written last. */
  public Optional<Backup> lastWritten(Predicate<Backup> test) {
    return backups.stream().filter(test).max(AS_WRITTEN);
  }

  /**
   * The newest backup of each history, the one that was written to last at the end. A log that was
   * restored from another is newer than that. Several mean that the target holds unrelated logs.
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
