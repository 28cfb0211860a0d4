package io.varve.node.read;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.ByteString;
import io.varve.metrics.Metrics;
import io.varve.proto.v1.Filter;
import io.varve.sources.FieldFilters;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.RemovalTotals;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Caches the {@link History histories} that are read most often, within a size limit. Thread-safe.
 *
 * <p>Nothing invalidates an entry, so appends and erasures do no work here. Instead, every use is
 * checked against the store with {@link #isCurrent}.
 */
final class HistoryCache {

  /** A history may take this fraction of the cache, so that a long one cannot evict the others. */
  private static final int MAX_SHARE = 32;

  /** The heap of an entry without events, beside its encoded filter. */
  private static final int ENTRY_OVERHEAD = 512;

  /**
   * Identifies a history.
   *
   * @param log the log's number, which is not reused after a drop or a move
   * @param filter encoded, because the size of the parsed form is unknown
   */
  record Key(int log, ByteString logIdentity, ByteString filter) {}

  private final Cache<Key, History> histories;
  private final long maxHistoryBytes;
  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();

  HistoryCache(long maxBytes) {
    this.maxHistoryBytes = Math.min(maxBytes / MAX_SHARE, 16 << 20);
    this.histories =
        Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(maxBytes)
            .weigher(HistoryCache::bytes)
            .build();
  }

  private static int bytes(Key key, History history) {
    return (int) history.bytes() + ENTRY_OVERHEAD + key.filter().size();
  }

  void measure(Metrics metrics) {
    String name = "varve_history_cache_reads_total";
    String help = "Reads of a source or filter from its start, by whether its history was cached.";
    metrics.counted(name, help, hits::sum, "result", "hit");
    metrics.counted(name, help, misses::sum, "result", "miss");
    metrics.gauge(
        "varve_history_cache_bytes",
        "Heap taken by cached histories of sources and filters.",
        () -> histories.policy().eviction().orElseThrow().weightedSize().orElseThrow());
  }

  void countRead(boolean hit) {
    (hit ? hits : misses).increment();
  }

  /** Returns a history, which may be outdated; null if there is none. */
  @Nullable History get(Key key) {
    return histories.getIfPresent(key);
  }

  /**
   * Whether the store still has a history's events unchanged; if not, evicts it. Any erasure in the
   * log outdates a history, and expiry does if it may have removed one of its events.
   */
  boolean isCurrent(Key key, Filter filter, History history, LogReader reader) {
    RemovalTotals gone = reader.gone();
    boolean current =
        epoch(filter, reader, gone) == history.epoch()
            && gone.newestExpired() < history.firstBookkeeping()
            && (gone.expired() == 0 || reader.newestExpired(filter) == 0);
    if (!current) {
      histories.invalidate(key);
    }
    return current;
  }

  /**
   * A number that rises with each erasure and, for a filter with fields, with each drop of an
   * index.
   */
  static long epoch(Filter filter, LogReader reader, RemovalTotals gone) {
    return gone.erased() + (FieldFilters.hasFields(filter) ? reader.indexes().drops() : 0);
  }

  /** Caches a history unless it is empty or too long, and returns false if it is too long. */
  boolean put(Key key, History history) {
    boolean fits = history.bytes() <= maxHistoryBytes;
    if (fits && history.size() > 0) {
      histories.put(key, history);
    }
    return fits;
  }
}
