package io.varve.config;

import java.util.OptionalLong;

/**
 * The sizes that a node's configuration sets, in bytes. A {@link MemoryBudget} derives the rest.
 */
public record CacheSizes(
    OptionalLong historyCache, OptionalLong blockCache, OptionalLong writeBuffers) {

  public static final CacheSizes NONE =
      new CacheSizes(OptionalLong.empty(), OptionalLong.empty(), OptionalLong.empty());

  /** Returns sizes for RocksDB only. */
  public static CacheSizes ofStore(long blockCache, long writeBuffers) {
    return new CacheSizes(
        OptionalLong.empty(), OptionalLong.of(blockCache), OptionalLong.of(writeBuffers));
  }

  /** Returns these sizes, completed by {@code defaults}. */
  CacheSizes over(CacheSizes defaults) {
    return new CacheSizes(
        historyCache.isPresent() ? historyCache : defaults.historyCache,
        blockCache.isPresent() ? blockCache : defaults.blockCache,
        writeBuffers.isPresent() ? writeBuffers : defaults.writeBuffers);
  }
}
