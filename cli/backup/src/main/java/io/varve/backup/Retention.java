package io.varve.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The retention policy for a log's backups. It always keeps the backup just taken, the newest
 * backup with no missing chunks, and any whose order is in doubt.
 *
 * @param newest the minimum number of backups to keep; at least 1
 * @param age the minimum time to keep each backup; if empty, only {@code newest} applies
 */
public record Retention(int newest, Optional<Duration> age) {

  public Retention {
    if (newest < 1) {
      throw new IllegalArgumentException("at least one backup must be kept: " + newest);
    }
  }

  /**
   * Deletes the log's expired backups through {@link Deletion#run}.
   *
   * @param made the backup just taken, or the latest if the next does not fit. It supplies the log
   *     and the current time
   * @throws BrokenBackupException if a manifest is invalid
   */
  public Optional<Deletion.Deleted> apply(BackupTarget target, Backup made) throws IOException {
    return apply(target, made, Set.of());
  }

  /** Like {@link #apply(BackupTarget, Backup)}, but keeps the files that a retry will need. */
  public Optional<Deletion.Deleted> apply(BackupTarget target, Backup made, Set<String> spared)
      throws IOException {
    return Deletion.run(
        target,
        backups -> old(backups, new HeldChunks(target), made),
        spared,
        InstantSource.system());
  }

  private List<String> old(Backups backups, HeldChunks held, Backup made) throws IOException {
    List<BrokenBackupException> broken = new ArrayList<>();
    List<Backup> own = backups.list(broken::add).of(made.logIdentity());
    if (!broken.isEmpty()) {
      // Its chunks are unknown, so deleting backups would free no space.
      throw new BrokenBackupException("nothing was pruned: " + broken.get(0).getMessage());
    }
    Set<String> kept = new HashSet<>(Set.of(made.name()));
    for (int i = own.size() - 1; i >= 0; i--) {
      if (backups.files(own.get(i).name()).stream().allMatch(held::hasAllOf)) {
        kept.add(own.get(i).name());
        break;
      }
    }
    int older = Math.max(0, own.size() - newest);
    List<Backup> recent = own.subList(older, own.size());
    return own.subList(0, older).stream()
        .filter(backup -> recent.stream().noneMatch(backup::mayBeNewerThan))
        .filter(backup -> !kept.contains(backup.name()) && isOld(backup, made.takenAtTheEarliest()))
        .map(Backup::name)
        .toList();
  }

  /** Whether all of the backup's timestamps have expired, ignoring those in the future. */
  private boolean isOld(Backup backup, Instant now) {
    if (age.isEmpty()) {
      return true;
    }
    List<Instant> times = backup.times().filter(time -> !time.isAfter(now)).toList();
    return !times.isEmpty() && times.stream().allMatch(time -> time.isBefore(now.minus(age.get())));
  }
}
