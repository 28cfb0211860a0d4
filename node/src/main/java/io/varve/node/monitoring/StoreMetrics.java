package io.varve.node.monitoring;

import io.varve.metrics.MetricType;
import io.varve.metrics.Metrics;
import io.varve.metrics.Samples;
import io.varve.node.scheduling.Time;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreStatistics;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Metrics for the store's memory, disk usage and background work. */
public final class StoreMetrics {

  /** Statistics are cached, so that a scrape reads them once. */
  private static final long FRESH_NANOS = Duration.ofMillis(500).toNanos();

  private final LogReader reader;
  private @Nullable StoreStatistics last;
  private long lookedAtNanos;

  private StoreMetrics(LogReader reader) {
    this.reader = reader;
  }

  /**
   * Registers the metrics of the store and of the data directory's file system.
   *
   * @param cacheBytes the disk space that counts as free, because a cache would release it
   */
  public static void register(
      Metrics metrics, LogReader reader, Path dataDirectory, LongSupplier cacheBytes) {
    metrics.gauge(
        "varve_data_free_bytes",
        "Available space on the data directory's file system, including the history cache's.",
        () -> dataDirectory.toFile().getUsableSpace() + cacheBytes.getAsLong());
    metrics.gauge(
        "varve_data_size_bytes",
        "The size of the file system of the data directory.",
        () -> dataDirectory.toFile().getTotalSpace());
    StoreMetrics store = new StoreMetrics(reader);
    store.cache(metrics);
    store.writing(metrics);
    store.files(metrics);
  }

  private void cache(Metrics metrics) {
    gauge(
        metrics,
        "varve_store_block_cache_bytes",
        "Bytes in the block cache.",
        StoreStatistics::blockCacheBytes);
    gauge(
        metrics,
        "varve_store_block_cache_capacity_bytes",
        "Capacity of the block cache.",
        StoreStatistics::blockCacheCapacityBytes);
    gauge(
        metrics,
        "varve_store_block_cache_pinned_bytes",
        "Pinned bytes in the block cache.",
        StoreStatistics::blockCachePinnedBytes);
    counter(
        metrics,
        "varve_store_block_cache_hits_total",
        "Block cache hits.",
        StoreStatistics::blockCacheHits);
    counter(
        metrics,
        "varve_store_block_cache_misses_total",
        "Block cache misses.",
        StoreStatistics::blockCacheMisses);
    gauge(
        metrics,
        "varve_store_table_reader_bytes",
        "Memory of open files that is not in the block cache.",
        StoreStatistics::tableReaderBytes);
  }

  private void writing(Metrics metrics) {
    gauge(
        metrics,
        "varve_store_memtable_bytes",
        "Memory used by memtables.",
        StoreStatistics::memtableBytes);
    gauge(
        metrics,
        "varve_store_memtable_capacity_bytes",
        "Memtable memory at which a flush starts.",
        StoreStatistics::memtableCapacityBytes);
    gauge(
        metrics,
        "varve_store_writes_stopped",
        "1 while writes are stalled until flushes or compactions catch up.",
        statistics -> statistics.writesStopped() ? 1 : 0);
    gauge(
        metrics,
        "varve_store_delayed_write_rate_bytes_per_second",
        "Write rate limit while compactions lag; 0 = unlimited.",
        StoreStatistics::delayedWriteBytesPerSecond);
    gauge(
        metrics,
        "varve_store_flushes_running",
        "Flushes running.",
        StoreStatistics::runningFlushes);
    gauge(
        metrics,
        "varve_store_compactions_running",
        "Compactions running.",
        StoreStatistics::runningCompactions);
    gauge(
        metrics,
        "varve_store_compaction_pending_bytes",
        "Estimated bytes pending compaction.",
        StoreStatistics::pendingCompactionBytes);
  }

  private void files(Metrics metrics) {
    gauge(
        metrics,
        "varve_store_files_bytes",
        "Size of the store's files, including obsolete ones that readers hold open.",
        StoreStatistics::sstBytes);
    metrics.samples(
        "varve_store_column_family_bytes",
        MetricType.GAUGE,
        "Size of each column family's files.",
        () -> byFamily(StoreStatistics.ColumnFamily::sstBytes));
    metrics.samples(
        "varve_store_column_family_keys",
        MetricType.GAUGE,
        "Estimated keys per column family.",
        () -> byFamily(StoreStatistics.ColumnFamily::estimatedKeys));
  }

  private void gauge(
      Metrics metrics, String name, String help, Function<StoreStatistics, Number> figure) {
    metrics.gauge(name, help, () -> figure.apply(look()));
  }

  private void counter(
      Metrics metrics, String name, String help, Function<StoreStatistics, Long> figure) {
    metrics.counted(name, help, () -> figure.apply(look()));
  }

  private Samples byFamily(Function<StoreStatistics.ColumnFamily, Number> figure) {
    Samples samples = new Samples();
    for (StoreStatistics.ColumnFamily family : look().columnFamilies()) {
      samples.add(figure.apply(family), "column_family", family.name());
    }
    return samples;
  }

  private synchronized StoreStatistics look() {
    long now = Time.SYSTEM.nanoTime();
    StoreStatistics known = last;
    if (known == null || now - lookedAtNanos > FRESH_NANOS) {
      known = reader.statistics();
      last = known;
      lookedAtNanos = now;
    }
    return known;
  }
}
