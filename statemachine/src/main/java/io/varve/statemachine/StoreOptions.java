package io.varve.statemachine;

import io.varve.proto.features.Capability;

/**
 * The node-local settings of a store. None of them can change the outcome of a command.
 *
 * @param blockCacheBytes the size of the cache of uncompressed blocks, for all column families
 * @param writeBufferBytes the memtable limit for all column families; slightly exceeded during a
 *     flush
 * @param nameCacheBytes the heap for the writer's cache of sources and labels
 * @param flushOnClose whether closing flushes. If not, the store reopens at an older index, as
 *     after a crash, and the Raft log is replayed from there
 * @param formatLevel the highest supported format level; the node stops at a higher one. Lower it
 *     to emulate an older release
 */
public record StoreOptions(
    long blockCacheBytes,
    long writeBufferBytes,
    long nameCacheBytes,
    boolean flushOnClose,
    int formatLevel) {

  private static final long MIB = 1L << 20;

  public StoreOptions {
    requirePositive("blockCacheBytes", blockCacheBytes);
    requirePositive("writeBufferBytes", writeBufferBytes);
    requirePositive("nameCacheBytes", nameCacheBytes);
    requirePositive("formatLevel", formatLevel);
  }

  /** 64 MiB of block cache, 64 MiB of write buffers, 128 MiB of name cache, flushed on close. */
  public static StoreOptions defaults() {
    return new StoreOptions(64 * MIB, 64 * MIB, 128 * MIB, true, Capability.NEWEST_LEVEL);
  }

  public StoreOptions withBlockCacheBytes(long bytes) {
    return new StoreOptions(bytes, writeBufferBytes, nameCacheBytes, flushOnClose, formatLevel);
  }

  public StoreOptions withWriteBufferBytes(long bytes) {
    return new StoreOptions(blockCacheBytes, bytes, nameCacheBytes, flushOnClose, formatLevel);
  }

  public StoreOptions withNameCacheBytes(long bytes) {
    return new StoreOptions(blockCacheBytes, writeBufferBytes, bytes, flushOnClose, formatLevel);
  }

  public StoreOptions withFlushOnClose(boolean flush) {
    return new StoreOptions(blockCacheBytes, writeBufferBytes, nameCacheBytes, flush, formatLevel);
  }

  public StoreOptions withFormatLevel(int level) {
    return new StoreOptions(blockCacheBytes, writeBufferBytes, nameCacheBytes, flushOnClose, level);
  }

  private static void requirePositive(String name, long value) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be positive, not " + value);
    }
  }
}
