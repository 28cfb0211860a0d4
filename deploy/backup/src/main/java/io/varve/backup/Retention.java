package io.varve.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Which of a log's backups stay: the newest ones, those that are not old yet, the one that was just
 * made, and the newest whose pieces are all there.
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
   * Deletes the other backups of the log, as {@link Deletion#run} does.
   *
   * @param made the backup that was just made; it says which log, and what time it is
   */
  public Optional<Deletion.Deleted> apply(BackupTarget target, Backup made) throws IOException {
    return Deletion.run(target, backups -> old(backups, new HeldPieces(target), made));
  }

  private List<String> old(Backups backups, HeldPieces held, Backup made) throws IOException {
    // A broken manifest stays, and the deletion names it.
    List<Backup> own = backups.list(broken -> {}).of(made.logIdentity());
    Set<String> kept = new HashSet<>(Set.of(made.name()));
    for (int i = own.size() - 1; i >= 0; i--) {
      if (backups.files(own.get(i).name()).stream().allMatch(held::hasAllOf)) {
        kept.add(own.get(i).name());
        break;
      }
    }
    return own.subList(0, Math.max(0, own.size() - newest)).stream()
        .filter(backup -> !kept.contains(backup.name()) && isOld(backup, made.takenAtTheEarliest()))
        .map(Backup::name)
        .toList();
  }

  /** Old by every clock that can be right: one that dates it in the future cannot. */
  private boolean isOld(Backup backup, Instant now) {
    if (age.isEmpty()) {
      return true;
    }
    List<Instant> times = backup.times().filter(time -> !time.isAfter(now)).toList();
    return !times.isEmpty() && times.stream().allMatch(time -> time.isBefore(now.minus(age.get())));
  }
}
