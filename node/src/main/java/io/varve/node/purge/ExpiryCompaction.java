package io.varve.node.purge;

import io.varve.node.config.DataLayout;
import io.varve.statemachine.store.compaction.StoreRewriter;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Frees the disk space of expired events, which RocksDB would compact only after further writes.
 * Not thread-safe.
 */
final class ExpiryCompaction {
  private static final long MIN_EXPIRED_BYTES = 8 << 20;
  private static final long MIN_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Events expire on all members at once; their compactions start this far apart. */
  private static final long STAGGER_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final PurgeContext context;
  private final PurgeSchedule schedule;
  private final NumberFile file;

  private @Nullable TableRewrite tables;

  /**
   * Expired bytes that no finished compaction has covered; {@link #file} keeps them across
   * restarts.
   */
  private long pendingBytes;

  /** The part of {@link #pendingBytes} that the running compaction covers. */
  private long compactingBytes;

  /** Expired bytes that are too few to be added to {@link #pendingBytes} yet. */
  private long recentBytes;

  private long compactedNanos;
  private long notDueNanos;

  ExpiryCompaction(PurgeContext context, PurgeSchedule schedule) {
    this.context = context;
    this.schedule = schedule;
    this.file = new NumberFile(DataLayout.expiredBytesFile(context.generation()));
    this.pendingBytes = file.read();
    this.notDueNanos = context.nanoTime();
    this.compactedNanos = notDueNanos - MIN_INTERVAL_NANOS;
  }

  /** Starts or continues a compaction that is due. */
  void run() {
    count();
    if (!isDue()) {
      notDueNanos = context.nanoTime();
    } else if (context.nanoTime() - notDueNanos >= schedule.predecessors().size() * STAGGER_NANOS) {
      compactingBytes = pendingBytes;
      tables = new TableRewrite(context, StoreRewriter::allRanges);
    }
    if (tables != null && tables.resume()) {
      context.replaceSnapshots(0);
      tables = null;
      compactedNanos = context.nanoTime();
      pendingBytes -= compactingBytes;
      compactingBytes = 0;
      file.write(pendingBytes);
    }
  }

  private void count() {
    recentBytes += context.core().takeExpiredBytes();
    if (recentBytes >= MIN_EXPIRED_BYTES) {
      pendingBytes += recentBytes;
      recentBytes = 0;
      file.write(pendingBytes);
    }
  }

  private boolean isDue() {
    long expired = pendingBytes - compactingBytes;
    return expired > 0
        && context.nanoTime() - compactedNanos >= MIN_INTERVAL_NANOS
        && (context.isDiskLow() || expired >= context.core().eventBytes() / 2);
  }
}
