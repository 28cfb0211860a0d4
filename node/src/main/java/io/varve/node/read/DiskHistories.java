package io.varve.node.read;

import com.google.common.primitives.Longs;
import io.varve.metrics.Metrics;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Pacer;
import io.varve.node.scheduling.Time;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogGoneException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The second tier of the {@link HistoryCache}: sources' histories on disk, each in one piece. The
 * oldest are evicted first. Like those in memory, they may be outdated. Thread-safe.
 *
 * <p>A background thread writes them. No file outlives the process, so neither a crash nor another
 * release finds erased data here.
 */
public final class DiskHistories implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DiskHistories.class);

  /** Bounds how long expired events stay on disk. */
  static final Duration MAX_AGE = Duration.ofDays(7);

  private static final long WRITE_BYTES_PER_SECOND = 64 << 20;
  private static final Duration IDLE_DELAY = Duration.ofMillis(50);
  private static final Duration BUSY_DELAY = Duration.ofMillis(10);
  private static final Duration RETRY_DELAY = Duration.ofMinutes(1);

  /** A history waits this long for its next page, so that a long one is written only once. */
  private static final Duration NEXT_PAGE_DELAY = Duration.ofMillis(500);

  /** A history is written again once it has grown by this fraction: 9 writes per event in all. */
  private static final int REWRITE_GROWTH = 8;

  /** Reading one event from the store costs about as much as this many bytes of a history. */
  private static final long BYTES_PER_STORE_READ = 8 << 10;

  /** A history of two or three events. */
  private static final int SMALL_HISTORY_BYTES = 512;

  /** Eviction takes about this fraction at a time. */
  private static final int SEGMENTS = 32;

  private static final long MIN_SEGMENT_BYTES = 64 << 10;

  /** Deleting a larger file could stall the file system's journal. */
  private static final long MAX_SEGMENT_BYTES = 256 << 20;

  private record Queued(History history, int length, long dueNanos, BooleanSupplier isCurrent) {}

  private final SegmentFiles files;
  private final long maxBytes;
  private final LongSupplier availableBytes;
  private final int maxIndexEntries;
  private final long maxQueuedBytes;
  private final Pacer pace;
  private final Job writer;
  private final Map<HistoryCache.Key, Queued> queue = new ConcurrentHashMap<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicBoolean hasWarnedOfReads = new AtomicBoolean();
  private final LongAdder hits = new LongAdder();
  private final LongAdder writtenBytes = new LongAdder();

  /** Grows with the number of sources, because the memory tier gets the heap that it leaves. */
  private volatile HistoryIndex index = new HistoryIndex(0);

  /**
   * Creates the tier, without starting its thread.
   *
   * @param cacheBytes the heap of the whole history cache, of which this takes {@link #heapBytes}
   * @param availableBytes the size that the disk allows at the moment
   */
  DiskHistories(
      SegmentFiles.Opener opener,
      long maxBytes,
      long cacheBytes,
      LongSupplier availableBytes,
      Time time) {
    this.files = new SegmentFiles(opener, time);
    this.maxBytes = maxBytes;
    this.availableBytes = availableBytes;
    // A small cache gains more from the index than from the few histories that would fit instead.
    long indexBytes = Math.min(cacheBytes / 2, Math.max(cacheBytes / 8, 16 << 20));
    this.maxIndexEntries =
        (int)
            Longs.min(
                indexBytes / HistoryIndex.ENTRY_BYTES, maxBytes / SMALL_HISTORY_BYTES, 1 << 29);
    this.maxQueuedBytes = Math.min(cacheBytes / 16, 16 << 20);
    this.pace = new Pacer(time, WRITE_BYTES_PER_SECOND);
    this.writer = new Job("history-writer", time);
  }

  /** Returns a tier that stores nothing. */
  public static DiskHistories none() {
    return new DiskHistories(SegmentFiles.Opener.unlinked(Path.of("")), 0, 0, () -> 0, Time.SYSTEM);
  }

  /**
   * Starts an empty tier.
   *
   * @param directory on the file system that is to hold the files
   * @param availableBytes the size that the disk allows at the moment; may block
   */
  public static DiskHistories start(
      Path directory, ReadLimits limits, LongSupplier availableBytes) {
    long maxBytes = limits.historyDiskBytes().orElse(directory.toFile().getTotalSpace() / 10);
    if (maxBytes == 0 || limits.historyCacheBytes() == 0) {
      return none();
    }
    DiskHistories tier =
        new DiskHistories(
            SegmentFiles.Opener.unlinked(directory),
            maxBytes,
            limits.historyCacheBytes(),
            availableBytes,
            Time.SYSTEM);
    tier.writer.repeat(RETRY_DELAY, tier::writeQueued);
    return tier;
  }

  /** The heap that the index takes now, and that the queue may take. */
  long heapBytes() {
    return maxQueuedBytes == 0
        ? 0
        : (long) index.capacity() * HistoryIndex.ENTRY_BYTES + maxQueuedBytes;
  }

  /** The size of the files. Never blocks. */
  public long bytes() {
    return files.bytes();
  }

  void measure(Metrics metrics) {
    metrics.counted(
        "varve_history_disk_hits_total", "Histories of sources read from disk.", hits::sum);
    metrics.gauge(
        "varve_history_disk_bytes", "Disk space taken by cached histories.", files::bytes);
    metrics.counted(
        "varve_history_disk_written_bytes_total",
        "Bytes of cached histories written to disk.",
        writtenBytes::sum);
  }

  /**
   * Reads a source's history, if that is cheaper than reading a range of its versions from the
   * store. Returns null otherwise, and if it is absent or damaged.
   *
   * @param maxEvents how many versions are wanted at most
   */
  @Nullable History read(HistoryCache.Key key, long fromVersion, long maxEvents) {
    Queued queued = queue.get(key);
    if (queued != null) {
      return fromVersion <= queued.history().nextVersion() ? queued.history() : null;
    }
    HistoryCodec codec = new HistoryCodec(key);
    HistoryIndex.Entry entry = find(codec);
    if (entry == null
        || entry.length() == 0
        || !isWorthReading(
            entry.length(), Math.min(maxEvents, entry.version() - fromVersion + 1))) {
      return null;
    }
    try {
      History history = codec.decode(files.read(entry.address(), entry.length()));
      hits.increment();
      return history;
    } catch (IOException e) {
      if (!files.isTrimmed(entry.address()) && !hasWarnedOfReads.getAndSet(true)) {
        LOG.warn("cannot read the history cache from disk; using the store: {}", e.toString());
      }
      remove(key);
      return null;
    }
  }

  private static boolean isWorthReading(int length, long events) {
    return events > length / BYTES_PER_STORE_READ;
  }

  private HistoryIndex.@Nullable Entry find(HistoryCodec codec) {
    HistoryIndex.Entry entry = index.get(codec.keyHash());
    return entry == null || entry.address() < files.start() ? null : entry;
  }

  /** Whether the queue takes another history now. */
  boolean hasCapacity() {
    return queuedBytes.get() < maxQueuedBytes;
  }

  /**
   * Queues a source's history, unless the disk has most of it or the queue is full. Never blocks.
   *
   * @param growing whether a read is about to extend it
   * @param isCurrent whether the store still has these events; called on another thread
   */
  void offer(HistoryCache.Key key, History history, boolean growing, BooleanSupplier isCurrent) {
    HistoryCodec codec = new HistoryCodec(key);
    int length = codec.length(history);
    HistoryIndex.Entry stored = find(codec);
    // A source that loses events between any two loads would be written for nothing each time.
    int expired = (int) history.expiredVersions();
    if (stored != null && stored.length() == 0 && stored.version() != expired) {
      if (!growing) {
        index.outdate(codec.keyHash(), expired);
      }
      return;
    }
    if ((hasCapacity() || queue.containsKey(key))
        && isWorthReading(length, history.events().size())
        && (stored == null || length - stored.length() >= stored.length() / REWRITE_GROWTH)) {
      queuedBytes.addAndGet(length);
      long dueNanos = writer.nanoTime() + (growing ? NEXT_PAGE_DELAY.toNanos() : 0);
      release(queue.put(key, new Queued(history, length, dueNanos, isCurrent)));
    }
  }

  /** Forgets a history. Its bytes stay in their file. */
  void remove(HistoryCache.Key key) {
    release(queue.remove(key));
    index.outdate(new HistoryCodec(key).keyHash(), 0);
  }

  private void release(@Nullable Queued queued) {
    queuedBytes.addAndGet(queued == null ? 0 : -queued.length());
  }

  /**
   * Evicts what exceeds the limits, and writes the queue. Returns the delay until the next turn.
   */
  Duration writeQueued() {
    Duration delay = queue.isEmpty() ? IDLE_DELAY : BUSY_DELAY;
    if (queue.isEmpty() && files.bytes() == 0) {
      return delay;
    }
    try {
      long limit = Math.min(maxBytes, availableBytes.getAsLong());
      trim(limit);
      for (Map.Entry<HistoryCache.Key, Queued> next : List.copyOf(queue.entrySet())) {
        if (next.getValue().dueNanos() - writer.nanoTime() > 0) {
          continue;
        }
        try {
          write(next.getKey(), next.getValue(), limit);
        } finally {
          // Only now, so that readers always find it in one of the two places.
          release(queue.remove(next.getKey(), next.getValue()) ? next.getValue() : null);
        }
      }
    } catch (IOException | RuntimeException e) {
      // Without its writer, the tier could not give way to the store.
      clear();
      if (!writer.isStopped()) {
        LOG.warn("cannot write the history cache to disk; retrying in a minute: {}", e.toString());
      }
      return RETRY_DELAY;
    }
    return Duration.ofNanos(Math.max(delay.toNanos(), pace.nanosAhead()));
  }

  private synchronized void trim(long limit) {
    files.trim(limit, MAX_AGE);
  }

  /** Checks under the lock of {@link #clear}, or a slow read could bring erased events back. */
  private synchronized void write(HistoryCache.Key key, Queued queued, long limit)
      throws IOException {
    if (queued.length() > limit || !isCurrent(queued)) {
      return;
    }
    trim(limit - queued.length());
    HistoryCodec codec = new HistoryCodec(key);
    long segmentBytes = Math.max(MIN_SEGMENT_BYTES, Math.min(MAX_SEGMENT_BYTES, limit / SEGMENTS));
    long address = files.append(codec.encode(queued.history()), segmentBytes);
    int lastVersion = (int) Math.min(Integer.MAX_VALUE, queued.history().nextVersion() - 1);
    if (index.capacity() < maxIndexEntries && index.evicts(codec.keyHash()) >= files.start()) {
      index = index.grownTo(Math.min(maxIndexEntries, 2 * index.capacity()));
    }
    index.put(codec.keyHash(), new HistoryIndex.Entry(address, queued.length(), lastVersion));
    writtenBytes.add(queued.length());
    pace.add(queued.length());
  }

  private static boolean isCurrent(Queued queued) {
    try {
      return queued.isCurrent().getAsBoolean();
    } catch (LogGoneException | LogClosedException gone) {
      return false;
    }
  }

  /**
   * Deletes all files. No event that was erased or dropped before this call is written after it.
   * Waits for a write in progress.
   */
  public synchronized void clear() {
    files.clear();
  }

  @Override
  public void close() {
    writer.close();
    // Without the lock, which a writer holds for as long as its disk hangs.
    files.clear();
  }
}
