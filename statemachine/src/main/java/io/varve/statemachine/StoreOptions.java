package io.varve.statemachine;

import com.google.auto.value.AutoBuilder;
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
    // NodeConfigFile has the ranges of the configurable settings.
    requirePositive("nameCacheBytes", nameCacheBytes);
    requirePositive("formatLevel", formatLevel);
  }

  /** Returns a builder with the defaults. */
  public static Builder builder() {
    return new AutoBuilder_StoreOptions_Builder()
        .blockCacheBytes(64 * MIB)
        .writeBufferBytes(64 * MIB)
        .nameCacheBytes(128 * MIB)
        .flushOnClose(true)
        .formatLevel(Capability.NEWEST_LEVEL);
  }

  public static StoreOptions defaults() {
    return builder().build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_StoreOptions_Builder(this);
  }

  private static void requirePositive(String name, long value) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be positive, not " + value);
    }
  }

  @AutoBuilder
  public interface Builder {
    Builder blockCacheBytes(long value);

    Builder writeBufferBytes(long value);

    Builder nameCacheBytes(long value);

    Builder flushOnClose(boolean value);

    Builder formatLevel(int value);

    StoreOptions build();
  }
}
