package io.varve.node.disk;

import io.varve.statemachine.StoreStatistics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Monitors whether the data directory has enough free space for appends. The reserve is for work
 * that must continue without them: elections, membership changes, revocations, and compaction,
 * which keeps its input and output on disk at once.
 *
 * <p>One thread measures; any thread may read the state.
 */
public final class DiskSpaceMonitor {

  private static final long MIB = 1L << 20;

  /** The default reserve is the file system's size divided by this, within the bounds below. */
  private static final long RESERVE_SHARE = 20;

  private static final long MIN_RESERVE_BYTES = 64 * MIB;
  private static final long MAX_RESERVE_BYTES = 1024 * MIB;

  /** With less than the reserve divided by this, a node leaves while its writes still succeed. */
  private static final long LAST_PART = 4;

  /** How many list compactions may run concurrently. */
  private static final int MERGES = 2;

  /** One measurement. */
  public record State(long freeBytes, long neededBytes, Level level) {

    /** A human-readable summary. */
    public String text() {
      return "%d MiB are free, %d MiB must stay free".formatted(freeBytes / MIB, neededBytes / MIB);
    }
  }

  /** How full the disk is. */
  public enum Level {
    /** Enough space for appends. */
    AMPLE,
    /** Enough space for everything but appends. */
    LOW,
    /** Nearly full: writes will soon fail. */
    OUT
  }

  private final FileStore files;
  private final long reserveBytes;
  private final Supplier<StoreStatistics> store;
  private volatile LongSupplier cacheBytes = () -> 0;
  private volatile State state = new State(Long.MAX_VALUE, 0, Level.AMPLE);

  /**
   * Takes the first measurement.
   *
   * @param reserveBytes the space to keep free in addition to what compaction needs; 0 = 5% of the
   *     file system, between 64 MiB and 1 GiB
   * @param store supplies the sizes of the memtables and lists
   */
  public DiskSpaceMonitor(Path dataDirectory, long reserveBytes, Supplier<StoreStatistics> store)
      throws IOException {
    this.files = Files.getFileStore(dataDirectory);
    this.reserveBytes = reserveBytes(files, reserveBytes);
    this.store = store;
    look();
  }

  /** The configured reserve, or the default if that is 0. */
  static long reserveBytes(FileStore files, long configured) throws IOException {
    return configured > 0
        ? configured
        : Math.min(
            MAX_RESERVE_BYTES, Math.max(MIN_RESERVE_BYTES, files.getTotalSpace() / RESERVE_SHARE));
  }

  /** Counts a cache's files as free space. The cache must stay within {@link #cacheLimit}. */
  public void countAsFree(LongSupplier cacheBytes) {
    this.cacheBytes = cacheBytes;
  }

  /**
   * The size that the cache may have now. The other half of the spare space lets the store grow
   * while the cache shrinks. Thread-safe.
   */
  public long cacheLimit() {
    return state.level() == Level.AMPLE ? spareBytes() / 2 : 0;
  }

  /** The space that the cache takes, and would release. Never blocks. */
  public long cacheBytes() {
    return cacheBytes.getAsLong();
  }

  private long freeBytes() throws IOException {
    return files.getUsableSpace() + cacheBytes();
  }

  /** The latest measurement. */
  public State state() {
    return state;
  }

  /** Measures again, by querying the OS and the store. Cheap, but too slow for every append. */
  public State look() throws IOException {
    long free = freeBytes();
    StoreStatistics statistics = store.get();
    long needed = reserveBytes + statistics.memtableBytes() + mergeBytes(statistics);
    boolean had = state.level() == Level.AMPLE;
    // Hysteresis: recovering takes extra free space, so that the level does not flap.
    Level level =
        free < reserveBytes / LAST_PART
            ? Level.OUT
            : free < (had ? needed : needed + reserveBytes / LAST_PART) ? Level.LOW : Level.AMPLE;
    state = new State(free, needed, level);
    return state;
  }

  /**
   * The space that a rewrite of tables may use without lowering the level. If appends are already
   * refused, half the reserve is available too, since rewriting frees space. Thread-safe.
   */
  public long spareBytes() {
    try {
      long floor = state.level() == Level.AMPLE ? freeBytesToSpare(0) : reserveBytes / 2;
      return Math.max(0, freeBytes() - floor);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The free space that a received snapshot may use without making this node stand aside. */
  public long snapshotBytes() {
    return state.freeBytes() - reserveBytes / 2;
  }

  /** The free space at which {@code bytes} are spare, with a margin for concurrent appends. */
  public long freeBytesToSpare(long bytes) {
    return state.neededBytes() + reserveBytes / LAST_PART + bytes;
  }

  /** Compaction may rewrite a whole list before it deletes the old files. */
  private static long mergeBytes(StoreStatistics statistics) {
    return statistics.columnFamilies().stream()
        .filter(StoreStatistics.ColumnFamily::mergedWhole)
        .map(StoreStatistics.ColumnFamily::sstBytes)
        .sorted(Comparator.reverseOrder())
        .limit(MERGES)
        .mapToLong(Long::longValue)
        .sum();
  }
}
