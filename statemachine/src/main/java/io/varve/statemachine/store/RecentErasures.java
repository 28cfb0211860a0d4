package io.varve.statemachine.store;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;

/**
 * Remembers the positions of a store's recent erasures, so that a cache of events can keep what
 * they did not affect. Thread-safe.
 */
public final class RecentErasures {
  private static final int MAX_BYTES = 1 << 20;
  private static final int ENTRY_OVERHEAD = 128;

  private record Key(int log, long erasedBefore) {}

  private final Cache<Key, long[]> erasures =
      CacheBuilder.newBuilder()
          .concurrencyLevel(1)
          .maximumWeight(MAX_BYTES)
          .weigher((Key key, long[] positions) -> ENTRY_OVERHEAD + Long.BYTES * positions.length)
          .build();

  /**
   * Records the ascending positions of an erasure, by the log's total of erased events before it.
   */
  public void add(int log, long erasedBefore, long[] positions) {
    erasures.put(new Key(log, erasedBefore), positions);
  }

  /** Returns what {@link #add} recorded; empty if that was evicted, or never known. */
  public long[] after(int log, long erasedBefore) {
    long[] positions = erasures.getIfPresent(new Key(log, erasedBefore));
    return positions == null ? new long[0] : positions;
  }
}
