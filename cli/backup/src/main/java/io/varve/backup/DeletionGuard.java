package io.varve.backup;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stops a deletion from removing chunks that a concurrent backup needs.
 *
 * <p>It normally holds a {@link TargetLease}. A full target refuses to store one, but then refuses
 * the lease of a new backup too. So the deletion proceeds one file at a time, and after each the
 * guard tries again to take the lease, and looks for a backup that has started meanwhile.
 */
final class DeletionGuard implements AutoCloseable {
  private final BackupTarget target;
  private final InstantSource clock;
  private @Nullable TargetLease lease;

  /** The manifests that existed when the target first refused the lease. */
  private @Nullable Set<String> manifests;

  DeletionGuard(BackupTarget target, InstantSource clock) {
    this.target = target;
    this.clock = clock;
  }

  /** Returns whether the deletion may begin, which it may not while a backup is in progress. */
  boolean acquire() throws IOException {
    tryLease();
    if (lease == null) {
      manifests = listManifests();
    }
    return !backupIsRunning();
  }

  /** Returns why a backup may have reused a chunk since {@link #acquire}, if one may have. */
  Optional<String> breach() throws IOException {
    if (lease != null) {
      return lease.mayHaveLapsed() ? Optional.of("its lease lapsed") : Optional.empty();
    }
    tryLease();
    // In this order, because a backup writes its manifest before it removes its lease.
    return backupIsRunning() || (manifests != null && !manifests.containsAll(listManifests()))
        ? Optional.of("a backup started before the target had space for the deletion's lease")
        : Optional.empty();
  }

  private void tryLease() {
    try {
      lease = TargetLease.deleting(target, clock);
    } catch (IOException refused) {
      // Not only TargetFullException, which cannot know every store's wording. If the target is
      // unreachable or read-only, the next listing or deletion reports that.
    }
  }

  private boolean backupIsRunning() throws IOException {
    return lease != null ? lease.seesBackup() : TargetLease.seesBackup(target, clock.instant());
  }

  private Set<String> listManifests() throws IOException {
    return target.list(Backups.MANIFESTS).stream()
        .map(BackupTarget.Item::name)
        .collect(Collectors.toSet());
  }

  @Override
  public void close() {
    if (lease != null) {
      lease.close();
    }
  }
}
