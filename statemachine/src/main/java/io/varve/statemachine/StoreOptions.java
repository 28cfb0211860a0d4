package io.varve.statemachine;

/**
 * The node-local settings of a store. None of them can change the outcome of a command.
 *
 * @param blockCacheBytes the size of the cache of uncompressed blocks, for all column families
 * @param writeBufferBytes the memtable limit for all column families; slightly exceeded during a
 *     flush
 * @param cachedSources how many sources keep their number and version in memory
 * @param cachedLabels how many labels keep their number and newest position in memory
 * @param flushOnClose whether closing flushes. If not, the store reopens at an older index, as
 *     after a crash, and the Raft log is replayed from there
 * @param formatLevel the highest supported {@link FormatLevel}; the node stops at a higher one.
 *     Lower it to emulate an older release
 */
public record StoreOptions(
    long blockCacheBytes,
    long writeBufferBytes,
    int cachedSources,
    int cachedLabels,
    boolean flushOnClose,
    int formatLevel) {

  private static final long MIB = 1L << 20;

  public StoreOptions {
    requirePositive("blockCacheBytes", blockCacheBytes);
    requirePositive("writeBufferBytes", writeBufferBytes);
    requirePositive("cachedSources", cachedSources);
    requirePositive("cachedLabels", cachedLabels);
    requirePositive("formatLevel", formatLevel);
  }

  /**
   * 64 MiB of block cache, 64 MiB of write buffers, 65,536 sources and as many labels cached,
   * flushed on close.
   */
  public static StoreOptions defaults() {
    return new StoreOptions(64 * MIB, 64 * MIB, 65_536, 65_536, true, FormatLevel.NEWEST);
  }

  public StoreOptions withBlockCacheBytes(long bytes) {
    return new StoreOptions(
        bytes, writeBufferBytes, cachedSources, cachedLabels, flushOnClose, formatLevel);
  }

  public StoreOptions withWriteBufferBytes(long bytes) {
    return new StoreOptions(
        blockCacheBytes, bytes, cachedSources, cachedLabels, flushOnClose, formatLevel);
  }

  public StoreOptions withCachedSources(int sources) {
    return new StoreOptions(
        blockCacheBytes, writeBufferBytes, sources, cachedLabels, flushOnClose, formatLevel);
  }

  public StoreOptions withCachedLabels(int labels) {
    return new StoreOptions(
        blockCacheBytes, writeBufferBytes, cachedSources, labels, flushOnClose, formatLevel);
  }

  public StoreOptions withFlushOnClose(boolean flush) {
    return new StoreOptions(
        blockCacheBytes, writeBufferBytes, cachedSources, cachedLabels, flush, formatLevel);
  }

  public StoreOptions withFormatLevel(int level) {
    return new StoreOptions(
        blockCacheBytes, writeBufferBytes, cachedSources, cachedLabels, flushOnClose, level);
  }

  private static void requirePositive(String name, long value) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be positive, not " + value);
    }
  }
}
