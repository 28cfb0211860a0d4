package io.varve.statemachine.store.read;

import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.condition.Walk;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.StoreView;
import io.varve.statemachine.store.VersionReads;
import io.varve.statemachine.store.rocksdb.Keys;
import java.util.Arrays;

/**
 * The next positions of the sources under some prefixes, merged from their lists. It stays valid
 * while the log changes: it ends at a head, erased events keep their positions, and cursors skip
 * expired ones. Not thread-safe.
 *
 * <p>Positions are held as keys, negated for a backward walk, so that keys always ascend.
 */
final class MergedWindow {
  /** Up to the maximum, so that fetching the events costs more than opening the lists. */
  private static final int POSITIONS_PER_SOURCE = 16;

  private static final int MIN_POSITIONS = 1_024;
  static final int MAX_POSITIONS = 65_536;

  /** A few milliseconds' work. */
  private static final int SOURCES_AT_A_TIME = 512;

  private final SourceScan unmerged;
  private final Direction direction;
  private final long head;
  private final int capacity;
  private final long firstKey;

  /** Lowered whenever the positions exceed the capacity. */
  private long lastKey;

  /** Sorted only once the window is complete. */
  private long[] keys = new long[64];

  private int size;

  /** Creates an incomplete window that starts at {@code from}, for about so many sources. */
  MergedWindow(SourceScan unmerged, Direction direction, long from, long head, long sources) {
    this.unmerged = unmerged;
    this.direction = direction;
    this.head = head;
    this.capacity =
        (int) Math.min(MAX_POSITIONS, Math.max(MIN_POSITIONS, POSITIONS_PER_SOURCE * sources));
    this.firstKey = key(from);
    this.lastKey = key(direction == Direction.FORWARD ? head : 1);
  }

  boolean isComplete() {
    return unmerged.isFinished();
  }

  /** Merges some more sources, and returns whether that was all. */
  boolean extend(LogColumns log, StoreView view) {
    try (VersionReads lists = new VersionReads(log, view)) {
      unmerged.visit(
          log,
          view,
          SOURCES_AT_A_TIME,
          row -> merge(lists.walk(Keys.first(row.value()), head, direction)));
    }
    if (isComplete()) {
      sortAndTrim();
    }
    return isComplete();
  }

  private void merge(Walk source) {
    for (long position = source.seek(key(firstKey));
        position != Walk.NONE && key(position) <= lastKey;
        position = source.seek(position + direction.step())) {
      if (size == keys.length) {
        keys = Arrays.copyOf(keys, Math.min(2 * size, 2 * capacity));
      }
      keys[size++] = key(position);
      if (size == 2 * capacity) {
        sortAndTrim();
      }
    }
  }

  private void sortAndTrim() {
    Arrays.sort(keys, 0, size);
    if (size > capacity) {
      size = capacity;
      lastKey = keys[size - 1];
    }
  }

  /** Whether the window is complete, and has all positions around this one. */
  boolean covers(long position) {
    return isComplete() && firstKey <= key(position) && key(position) <= lastKey;
  }

  /** The first merged position at or past a covered one; else the first past the window. */
  long seek(long position) {
    int found = Arrays.binarySearch(keys, 0, size, key(position));
    int index = found >= 0 ? found : -found - 1;
    return key(index < size ? keys[index] : lastKey + 1);
  }

  long memoryBytes() {
    return (long) Long.BYTES * keys.length;
  }

  /** Converts a position to a key, or back. */
  private long key(long position) {
    return position * direction.step();
  }
}
