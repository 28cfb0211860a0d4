package io.varve.node.read;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.ByteString;
import io.varve.metrics.Metrics;
import io.varve.node.scheduling.Pacer;
import io.varve.node.scheduling.Time;
import io.varve.proto.v1.Filter;
import io.varve.sources.FieldFilters;
import io.varve.sources.SystemType;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.RemovalTotals;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Caches the {@link History histories} that are read most often, within a size limit, and passes
 * those of sources on to a second tier {@linkplain DiskHistories on disk}. Thread-safe.
 *
 * <p>Nothing invalidates an entry, so appends and erasures do no work here. Instead, every use is
 * checked: with {@link LogReader#headIfUnchanged}, or else against the store with {@link
 * #isCurrent}.
 */
final class HistoryCache {

  /** A history may take this fraction of the cache, so that a long one cannot evict the others. */
  private static final int MAX_SHARE = 32;

  /** The collector copies all that enters the cache, so a faster fill would lengthen its pauses. */
  private static final long FILL_BYTES_PER_SECOND = 32 << 20;

  private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A history on disk keeps its epoch, so beyond this a lookup in the store is cheaper. */
  private static final int MAX_ERASURES_COMPARED = 32;

  /** The heap of an entry without events, beside its encoded filter. */
  private static final int ENTRY_OVERHEAD = 512;

  /**
   * Identifies a history.
   *
   * @param log the log's number, which is not reused after a drop or a move
   * @param filter encoded, because the size of the parsed form is unknown
   * @param byVersion whether it was read as a source, whose gap markers differ from a filter's
   */
  record Key(int log, ByteString logIdentity, ByteString filter, boolean byVersion) {}

  private final Cache<Key, History> histories;
  private final DiskHistories disk;
  private final long maxBytes;
  private final long maxHistoryBytes;
  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();

  /** The memory tier's limit, which shrinks as the disk tier's index grows. */
  private volatile long appliedMemoryBytes;

  /** Guarded by this. */
  private final Pacer fill;

  HistoryCache(long maxBytes, DiskHistories disk, Time time) {
    this.disk = disk;
    this.maxBytes = maxBytes;
    this.fill = new Pacer(time, FILL_BYTES_PER_SECOND);
    this.maxHistoryBytes = Math.min(maxBytes / MAX_SHARE, 16 << 20);
    this.histories =
        Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(memoryBytes())
            .weigher(HistoryCache::bytes)
            .build();
  }

  private long memoryBytes() {
    return Math.max(0, maxBytes - disk.heapBytes());
  }

  private synchronized void applyMemoryBytes() {
    appliedMemoryBytes = memoryBytes();
    histories.policy().eviction().orElseThrow().setMaximum(appliedMemoryBytes);
  }

  private static int bytes(Key key, History history) {
    return history.events().heapBytes() + ENTRY_OVERHEAD + key.filter().size();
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
    disk.measure(metrics);
  }

  void countRead(boolean hit) {
    (hit ? hits : misses).increment();
  }

  /** Returns a history from memory, which may be outdated; null if there is none. */
  @Nullable History get(Key key) {
    return histories.getIfPresent(key);
  }

  /** See {@link DiskHistories#read}. */
  @Nullable History readFromDisk(Key key, long fromVersion, long maxEvents) {
    return disk.read(key, fromVersion, maxEvents);
  }

  /**
   * Whether the store still has a history's events unchanged; if not, evicts it. Expiry outdates a
   * history if it may have removed one of them.
   */
  boolean isCurrent(Key key, Filter filter, History history, LogReader reader, RemovalTotals gone) {
    boolean current =
        indexDrops(filter, reader) == history.epoch().indexDrops()
            && survivedErasures(key, filter, history, gone.erased(), reader)
            && gone.newestExpired() < history.firstBookkeeping()
            && (gone.expired() == 0 ? 0 : reader.newestExpired(filter)) == history.newestExpired();
    if (!current) {
      histories.invalidate(key);
      disk.remove(key);
    }
    return current;
  }

  /** False if an erasure since the history's epoch may have affected it. */
  private static boolean survivedErasures(
      Key key, Filter filter, History history, long erased, LogReader reader) {
    long checked = history.epoch().erased();
    for (int erasures = 0; checked < erased; erasures++) {
      long[] positions = reader.erasedAfter(checked);
      if (key.byVersion() && (positions.length == 0 || erasures == MAX_ERASURES_COMPARED)) {
        return !hasNoticeAfter(history.upTo(), filter, reader);
      }
      if (positions.length == 0 || history.events().hasAnyOf(positions)) {
        return false;
      }
      checked += positions.length;
    }
    return checked == erased;
  }

  /** Every erasure appends a notice to its source. A gap marker may stand for one. */
  private static boolean hasNoticeAfter(long position, Filter source, LogReader reader) {
    Filter.Builder notices = source.toBuilder();
    notices.getAnyOfBuilder(0).addTypes(SystemType.NOTICE.type());
    try (EventCursor later =
        reader.filter(notices.build(), position + 1, LogReader.Direction.FORWARD)) {
      return later.next().isPresent();
    }
  }

  static History.Epoch epoch(Filter filter, LogReader reader) {
    return new History.Epoch(reader.gone().erased(), indexDrops(filter, reader));
  }

  static long indexDrops(Filter filter, LogReader reader) {
    return FieldFilters.hasFields(filter) ? reader.indexes().drops() : 0;
  }

  /** Whether a tier would now take a history that has grown by this much heap. */
  boolean canGrow(Key key, History history, int bytes) {
    return bytes == 0
        || (history.events().heapBytes() + bytes <= maxHistoryBytes
            && (isBelowFillRate() || (key.byVersion() && disk.hasCapacity())));
  }

  private synchronized boolean isBelowFillRate() {
    return fill.nanosAhead() < BURST_NANOS;
  }

  /**
   * Whether the memory tier may grow by this much now; if so, counts it against the fill rate.
   * Above that rate, every read has the same chance whatever its size or log, so frequent ones get
   * in.
   */
  synchronized boolean tryFill(int bytes) {
    boolean admitted = isBelowFillRate();
    if (admitted) {
      fill.add(bytes);
    }
    return admitted;
  }

  /**
   * Offers a history to both tiers, unless it is empty. Does not access the disk.
   *
   * @param growing whether the read is about to extend it
   */
  void put(Key key, Filter filter, History history, LogReader reader, boolean growing) {
    History present = histories.policy().getIfPresentQuietly(key);
    if (history.events().size() == 0 || history.equals(present)) {
      return;
    }
    int growth =
        history.events().heapBytes() - (present == null ? 0 : present.events().heapBytes());
    if (growth > 0 && appliedMemoryBytes != memoryBytes()) {
      applyMemoryBytes();
    }
    if (growth <= 0 || tryFill(growth)) {
      histories.put(key, history);
    }
    if (key.byVersion()) {
      disk.offer(
          key, history, growing, () -> isCurrent(key, filter, history, reader, reader.gone()));
    }
  }
}
