package io.varve.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Which of a log's backups stay: the newest ones, and those that are not old yet.
 *
 * @param newest how many stay at least, from 1
 * @param age how long each stays at least; empty = no longer than {@code newest} says
 */
public record Retention(int newest, Optional<Duration> age) {

  /** At least one stays, whatever its age. */
  public Retention {
    if (newest < 1) {
      throw new IllegalArgumentException("at least one backup must stay: " + newest);
    }
  }

  /**
   * What was deleted.
   *
   * @param backups names of backups
   * @param bytes what that made free
   */
  public record Deleted(List<String> backups, long bytes) {}

  /**
   * Deletes a log's other backups, then all pieces that no backup of any log needs.
   *
   * @return what was deleted; empty if somebody writes a backup just now, and nothing was
   * @throws BrokenBackupException if a manifest cannot be understood, since nobody knows then which
   *     pieces it needs; backups may have been deleted, but no pieces
   */
  public Optional<Deleted> apply(BackupTarget target, UUID logIdentity, Instant now)
      throws IOException {
    Optional<Mark> mark = Mark.deleting(target);
    if (mark.isEmpty()) {
      return Optional.empty();
    }
    try (Mark kept = mark.get()) {
      List<BrokenBackupException> broken = new ArrayList<>();
      List<Backup> backups = new ArrayList<>(new Backups(target).list(broken::add));
      List<Backup> old = old(backups, logIdentity, now);
      target.delete(old.stream().map(backup -> Backups.manifest(backup.name())).toList());
      if (!broken.isEmpty()) {
        throw broken.get(0);
      }
      backups.removeAll(old);
      kept.requireKept();
      return Optional.of(
          new Deleted(old.stream().map(Backup::name).toList(), deleteUnused(target, backups)));
    }
  }

  private List<Backup> old(List<Backup> all, UUID logIdentity, Instant now) {
    List<Backup> own =
        all.stream().filter(backup -> backup.logIdentity().equals(logIdentity)).toList();
    return own.subList(0, Math.max(0, own.size() - newest)).stream()
        .filter(backup -> age.map(least -> backup.taken().isBefore(now.minus(least))).orElse(true))
        .toList();
  }

  private static long deleteUnused(BackupTarget target, List<Backup> backups) throws IOException {
    Set<String> used = new HashSet<>();
    for (Backup backup : backups) {
      for (BackupFile file : backup.files()) {
        file.pieces().forEach(piece -> used.add(Backups.PIECES + "/" + piece));
      }
    }
    List<BackupTarget.Item> unused = new ArrayList<>(target.list(DirectoryTarget.PARTIAL));
    target.list(Backups.PIECES).stream()
        .filter(piece -> !used.contains(piece.name()))
        .forEach(unused::add);
    target.delete(unused.stream().map(BackupTarget.Item::name).toList());
    return unused.stream().mapToLong(BackupTarget.Item::bytes).sum();
  }
}
