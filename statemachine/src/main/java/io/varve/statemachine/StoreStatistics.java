package io.varve.statemachine;

import java.util.List;

/**
 * A store's resource and activity metrics, not read atomically. Sizes are in bytes. Counters reset
 * when the store is opened: at node start, and when a snapshot is installed.
 *
 * @param blockCacheBytes the uncompressed blocks, indexes and filters in the block cache
 * @param blockCacheCapacityBytes the capacity of the block cache
 * @param blockCachePinnedBytes the part of the cache that is in use and cannot be evicted
 * @param blockCacheHits a counter of blocks found in the cache
 * @param blockCacheMisses a counter of blocks read from a file
 * @param memtableBytes the size of the memtables, including those being flushed
 * @param memtableCapacityBytes the memtable size that triggers a flush
 * @param tableReaderBytes the memory of open files outside the block cache
 * @param writesStopped whether a write stall blocks apply until flushes or compactions catch up
 * @param delayedWriteBytesPerSecond the write rate limit while they lag; 0 = unlimited
 * @param pendingCompactionBytes the estimated compaction backlog
 * @param sstBytes the size of all SST files, including obsolete ones that a reader pins
 * @param columnFamilies the metrics per column family, in a fixed order
 */
public record StoreStatistics(
    long blockCacheBytes,
    long blockCacheCapacityBytes,
    long blockCachePinnedBytes,
    long blockCacheHits,
    long blockCacheMisses,
    long memtableBytes,
    long memtableCapacityBytes,
    long tableReaderBytes,
    boolean writesStopped,
    long delayedWriteBytesPerSecond,
    int runningFlushes,
    int runningCompactions,
    long pendingCompactionBytes,
    long sstBytes,
    List<ColumnFamily> columnFamilies) {
  public StoreStatistics {
    columnFamilies = List.copyOf(columnFamilies);
  }

  /**
   * The metrics of one column family.
   *
   * @param name its name, such as {@code events}; see the storage format
   * @param sstBytes the size of its SST files
   * @param estimatedKeys the estimated number of keys, including those in memtables
   * @param mergedWhole whether a compaction may rewrite all of it before deleting the old files
   */
  public record ColumnFamily(String name, long sstBytes, long estimatedKeys, boolean mergedWhole) {}
}
