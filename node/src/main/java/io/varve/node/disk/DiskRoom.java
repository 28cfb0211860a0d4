package io.varve.node.disk;

import io.varve.statemachine.StoreStatistics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.function.Supplier;

/**
 * How much room the data directory's file system has, and whether that is enough to take more
 * appends. What is kept free is for what goes on without them: elections, changes of membership,
 * revocations, and the merging of lists, which holds its input and its output at once.
 *
 * <p>One thread looks; any may ask what it saw.
 */
public final class DiskRoom {

  private static final long MIB = 1L << 20;

  /** Without a reserve of its own in the configuration: a share of the file system, bounded. */
  private static final long RESERVE_SHARE = 20;

  private static final long LEAST_RESERVE_BYTES = 64 * MIB;
  private static final long MOST_RESERVE_BYTES = 1024 * MIB;

  /** Below this part of the reserve, a node leaves while it can still write that it does. */
  private static final long LAST_PART = 4;

  /** Merges of lists that may run at a time. */
  private static final int MERGES = 2;

  /** What was seen last. */
  public record State(long freeBytes, long neededBytes, Level level) {

    /** For people. */
    public String text() {
      return "%d MiB are free, %d MiB must stay so".formatted(freeBytes / MIB, neededBytes / MIB);
    }
  }

  /** Whether there is room. */
  public enum Level {
    /** For appends. */
    ROOM,
    /** For everything but appends. */
    LOW,
    /** For next to nothing: soon, writes will fail. */
    OUT
  }

  private final FileStore files;
  private final long reserveBytes;
  private final Supplier<StoreStatistics> store;
  private volatile State state = new State(Long.MAX_VALUE, 0, Level.ROOM);

  /**
   * Looks for the first time.
   *
   * @param reserveBytes what to keep free beside what merging needs; 0 = a twentieth of the file
   *     system, between 64 MiB and 1 GiB
   * @param store tells how large the lists are
   */
  public DiskRoom(Path dataDirectory, long reserveBytes, Supplier<StoreStatistics> store)
      throws IOException {
    this.files = Files.getFileStore(dataDirectory);
    this.reserveBytes = reserveBytes(files, reserveBytes);
    this.store = store;
    look();
  }

  /** What is kept free beside what merging needs; see the constructor. */
  static long reserveBytes(FileStore files, long configured) throws IOException {
    return configured > 0
        ? configured
        : Math.min(
            MOST_RESERVE_BYTES,
            Math.max(LEAST_RESERVE_BYTES, files.getTotalSpace() / RESERVE_SHARE));
  }

  /** What was seen last. */
  public State state() {
    return state;
  }

  /** Looks again. Asks the operating system and the store; cheap, but not for each append. */
  public State look() throws IOException {
    long free = files.getUsableSpace();
    StoreStatistics statistics = store.get();
    long needed = reserveBytes + statistics.memtableBytes() + mergeBytes(statistics);
    boolean had = state.level() == Level.ROOM;
    // Once there was too little, a little more is not enough: it would come and go.
    Level level =
        free < reserveBytes / LAST_PART
            ? Level.OUT
            : free < (had ? needed : needed + reserveBytes / LAST_PART) ? Level.LOW : Level.ROOM;
    state = new State(free, needed, level);
    return state;
  }

  /**
   * How much a rewrite of tables may take now without lowering the level. A disk that refuses
   * appends already lends half of its reserve, since rewriting is what frees it. From any thread.
   */
  public long spareBytes() {
    try {
      long floor = state.level() == Level.ROOM ? freeBytesToSpare(0) : reserveBytes / 2;
      return Math.max(0, files.getUsableSpace() - floor);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The free space at which {@code bytes} are spare, with a margin for concurrent appends. */
  public long freeBytesToSpare(long bytes) {
    return state.neededBytes() + reserveBytes / LAST_PART + bytes;
  }

  /** Merging a list may write all of it anew before the old files go. */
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
