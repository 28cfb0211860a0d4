package io.varve.node.purge;

import io.varve.statemachine.store.Rewriting;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Frees the disk space of expired events, which RocksDB would only reach under further writes. Not
 * thread-safe.
 */
final class ExpiryCompaction {
  private static final long MIN_EXPIRED_BYTES = 8 << 20;
  private static final long MIN_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Events expire on all members at once; their compactions start this far apart. */
  private static final long STAGGER_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final PurgeContext context;
  private final PurgeSchedule schedule;
  private @Nullable TableRewrite tables;
  private long compactedBytes;
  private long compactedNanos = System.nanoTime();
  private long notDueNanos = System.nanoTime();

  ExpiryCompaction(PurgeContext context, PurgeSchedule schedule) {
    this.context = context;
    this.schedule = schedule;
  }

  /** Starts or continues a compaction that is due. */
  void run() throws InterruptedException {
    if (!isDue()) {
      notDueNanos = System.nanoTime();
    } else if (System.nanoTime() - notDueNanos >= schedule.predecessors().size() * STAGGER_NANOS) {
      compactedBytes = context.core().expiredBytes();
      tables = new TableRewrite(context, Rewriting::allRanges);
    }
    if (tables != null && tables.resume()) {
      context.replaceSnapshots(0);
      tables = null;
      compactedNanos = System.nanoTime();
    }
  }

  private boolean isDue() {
    long expired = context.core().expiredBytes() - compactedBytes;
    return expired >= MIN_EXPIRED_BYTES
        && System.nanoTime() - compactedNanos > MIN_INTERVAL_NANOS
        && expired >= context.core().eventBytes() / 2;
  }
}
