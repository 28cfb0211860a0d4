package io.varve.statemachine.store;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnel;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.store.column.AppendRow;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Bloom filters of the newest append ids of all non-default logs. They rule out most new ids
 * without reading the store, whether or not the writer has kept their logs active.
 *
 * <p>Thread-safe: one thread adds ids before it publishes their appends, and any may look up.
 */
public final class RecentIds {
  /** Scales a generation with the name cache: two million ids, in 3.6 MiB, for 128 MiB. */
  private static final int NAME_CACHE_BYTES_PER_ID = 64;

  /** A log takes about 80 bytes in a generation. */
  private static final int NAME_CACHE_BYTES_PER_LOG = 1_024;

  private static final double FALSE_POSITIVE_RATE = 0.001;

  private record Id(int log, long high, long low) {}

  private static final Funnel<Id> FUNNEL =
      (id, sink) -> sink.putInt(id.log).putLong(id.high).putLong(id.low);

  /**
   * All ids of a period.
   *
   * @param starts per log, the position that precedes its first append in this period
   */
  private record Generation(BloomFilter<Id> ids, Map<Integer, Long> starts) {}

  private final long idsPerGeneration;
  private final long logsPerGeneration;

  /** The newest two at most, newest first. */
  private volatile List<Generation> generations = List.of();

  private long added;

  RecentIds(StoreOptions options) {
    this.idsPerGeneration = Math.max(1, options.nameCacheBytes() / NAME_CACHE_BYTES_PER_ID);
    this.logsPerGeneration = Math.max(1, options.nameCacheBytes() / NAME_CACHE_BYTES_PER_LOG);
  }

  /** Adds an append's id. Every append with an id must be added, in log order. */
  public void add(int log, AppendRow append) {
    if (added++ % idsPerGeneration == 0) {
      Generation next =
          new Generation(
              BloomFilter.create(FUNNEL, idsPerGeneration, FALSE_POSITIVE_RATE),
              new ConcurrentHashMap<>());
      generations = generations.isEmpty() ? List.of(next) : List.of(next, generations.get(0));
    }
    Generation newest = generations.get(0);
    newest.ids.put(new Id(log, append.idHigh(), append.idLow()));
    // A log without a start is only looked up in the store more often.
    if (newest.starts.size() < logsPerGeneration) {
      newest.starts.putIfAbsent(log, append.firstPosition() - 1);
    }
  }

  /** The highest position, up to {@code head}, at which an append with this id can start. */
  public long upperBound(int log, long high, long low, long head) {
    Id id = new Id(log, high, low);
    long bound = head;
    for (Generation generation : generations) {
      if (generation.ids.mightContain(id)) {
        break;
      }
      bound = Math.min(bound, generation.starts.getOrDefault(log, head));
    }
    return bound;
  }
}
