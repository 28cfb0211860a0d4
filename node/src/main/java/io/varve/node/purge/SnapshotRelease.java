package io.varve.node.purge;

import io.varve.statemachine.CheckedFile;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Frees the replaced tables that snapshots pin while the disk is low. Without appends no snapshot
 * becomes due, so they would stay for good. Not thread-safe.
 */
final class SnapshotRelease {

  private final PurgeContext context;

  /** The store's tables before the last release; null if there was none since the disk got low. */
  private @Nullable Set<Path> pinned;

  SnapshotRelease(PurgeContext context) {
    this.context = context;
  }

  void run() {
    if (!context.isDiskLow()) {
      pinned = null;
      return;
    }
    Set<Path> live =
        context.core().reader().files().stream().map(CheckedFile::path).collect(Collectors.toSet());
    if ((pinned == null || !live.containsAll(pinned))
        && context.core().reader().statistics().memtableBytes()
            <= context.cluster().disk().spareBytes()) {
      context.replaceSnapshots(0);
      pinned = live;
    }
  }
}
