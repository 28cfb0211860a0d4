package io.varve.statemachine.store.rocksdb;

import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionStyle;
import org.rocksdb.CompressionType;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;

/**
 * RocksDB options for each access pattern. All column families share one block cache, which also
 * holds, and so bounds, indexes and filters. All use skip-list memtables, since other kinds cannot
 * seek backward.
 */
public final class ColumnOptions {

  private static final int BLOCK_BYTES = 16 << 10;
  private static final int EVENT_BLOCK_BYTES = 4 << 10;
  private static final int BLOOM_BITS_PER_KEY = 10;

  /** The share of a memtable spent on its Bloom filter. */
  private static final double MEMTABLE_BLOOM_RATIO = 0.02;

  /** One active memtable, and two being flushed before writes stall. */
  private static final int MAX_WRITE_BUFFERS = 3;

  /**
   * Each memtable allocates at least one arena block. Small blocks keep rarely used column families
   * from exhausting the write buffer and forcing constant flushes.
   */
  private static final int ARENA_BLOCKS = 64;

  private static final long MIN_ARENA_BLOCK_BYTES = 16 << 10;

  /**
   * The number of sorted runs that triggers a compaction of lists. Every flush adds a few keys to
   * nearly every list, so leveled compaction would cost more than apply itself. Universal
   * compaction with this trigger was measured to halve a node's background work. A read checks
   * about this many runs at most, and Bloom filters skip most of them.
   */
  private static final int LIST_RUNS = 8;

  private static final long MIN_CACHE_SHARD_BYTES = 64 << 20;

  private final NativeResources natives;
  private final Cache blockCache;
  private final long writeBufferBytes;

  public ColumnOptions(NativeResources natives, Cache blockCache, long writeBufferBytes) {
    this.natives = natives;
    this.blockCache = blockCache;
    this.writeBufferBytes = writeBufferBytes;
  }

  /**
   * Creates a cache with few, large shards. A filter that does not fit a shard is read from disk
   * for every lookup. The filter of a million sources is 1.25 MB, and RocksDB's default shards can
   * be as small as 0.5 MiB.
   */
  public static Cache blockCache(long bytes) {
    long shards = Math.max(1, bytes / MIN_CACHE_SHARD_BYTES);
    return new LRUCache(bytes, Long.numberOfTrailingZeros(Long.highestOneBit(shards)));
  }

  /** For scans, and lookups of keys that are known to exist. */
  public ColumnFamilyOptions scanned() {
    return options(table());
  }

  /**
   * Like {@link #scanned}, with an insert hint for each non-default log. The default log's keys are
   * too short for one, and use the memtable's own.
   */
  public ColumnFamilyOptions byPosition() {
    return options(withHints(Long.BYTES + 1), table());
  }

  /**
   * Like {@link #byPosition}, for events. A source's events are scattered, so loading one reads a
   * block for each: blocks are small, and their large index is cached in partitions.
   *
   * <p>With many logs, tables overlap, and without a Bloom filter a lookup would read a block in
   * each. The last level needs none, since the event exists.
   */
  public ColumnFamilyOptions events() {
    return options(
            withHints(Long.BYTES + 1),
            table()
                .setBlockSize(EVENT_BLOCK_BYTES)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setFilterPolicy(bloom())
                .setPartitionFilters(true))
        .setOptimizeFiltersForHits(true);
  }

  /** For point lookups that often miss. */
  public ColumnFamilyOptions lookedUp() {
    return options(table().setFilterPolicy(bloom()).setWholeKeyFiltering(true))
        .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_RATIO)
        .setMemtableWholeKeyFiltering(true);
  }

  /** For lists, whose keys start with an eight-byte list number. */
  public ColumnFamilyOptions listed() {
    return listed(named(new Properties()));
  }

  /**
   * For append-only lists. An insert hint per list saves most of the memtable search: measured at a
   * fifth of the cost of an append to busy lists.
   */
  public ColumnFamilyOptions appendedLists() {
    return listed(withHints(Long.BYTES));
  }

  /** For lists too numerous for a hint each. They are written in key order and share a hint. */
  public ColumnFamilyOptions manyLists() {
    return listed(withHints(1));
  }

  /** The memtable keeps one insert hint per key prefix of this length. */
  private static ColumnFamilyOptions withHints(int prefixBytes) {
    Properties hint = new Properties();
    hint.setProperty("memtable_insert_with_hint_prefix_extractor", "fixed:" + prefixBytes);
    return named(hint);
  }

  private ColumnFamilyOptions listed(ColumnFamilyOptions options) {
    return options(options, table().setFilterPolicy(bloom()).setWholeKeyFiltering(false))
        .useFixedLengthPrefixExtractor(Long.BYTES)
        .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_RATIO)
        .setCompactionStyle(CompactionStyle.UNIVERSAL)
        // By default RocksDB rewrites the column family every 30 days, for TTLs and compaction
        // filters. Neither is used, and the rewrite needs disk space for a second copy.
        .setPeriodicCompactionSeconds(0)
        .setTtl(0)
        .setLevel0FileNumCompactionTrigger(LIST_RUNS);
  }

  private ColumnFamilyOptions options(BlockBasedTableConfig table) {
    return options(named(new Properties()), table);
  }

  private ColumnFamilyOptions options(ColumnFamilyOptions options, BlockBasedTableConfig table) {
    return natives
        .keep(options)
        .setTableFormatConfig(table)
        .setWriteBufferSize(writeBufferBytes)
        .setArenaBlockSize(Math.max(MIN_ARENA_BLOCK_BYTES, writeBufferBytes / ARENA_BLOCKS))
        .setMaxWriteBufferNumber(MAX_WRITE_BUFFERS)
        .setCompressionType(CompressionType.LZ4_COMPRESSION);
  }

  /** Applies the options for which RocksDB's Java API has no setter. */
  private static ColumnFamilyOptions named(Properties options) {
    // Otherwise each released snapshot makes RocksDB rewrite bottommost files just to zero their
    // sequence numbers. Every event would be written again, and copied again by the next backup.
    options.setProperty("bottommost_file_compaction_delay", Integer.toUnsignedString(-1));
    return ColumnFamilyOptions.getColumnFamilyOptionsFromProps(options);
  }

  private BlockBasedTableConfig table() {
    return new BlockBasedTableConfig()
        .setBlockCache(blockCache)
        .setBlockSize(BLOCK_BYTES)
        .setCacheIndexAndFilterBlocks(true)
        .setCacheIndexAndFilterBlocksWithHighPriority(true)
        .setPinL0FilterAndIndexBlocksInCache(true);
  }

  private BloomFilter bloom() {
    return natives.keep(new BloomFilter(BLOOM_BITS_PER_KEY));
  }
}
