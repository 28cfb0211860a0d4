package io.varve.statemachine.store.index;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/** A non-empty, ascending run of a list's positions. One thread may add while others read. */
public final class ListBlock {
  private static final AtomicIntegerFieldUpdater<ListBlock> SIZE =
      AtomicIntegerFieldUpdater.newUpdater(ListBlock.class, "size");

  private final long start;
  private volatile long[] positions;
  private volatile int size;
  private @Nullable Gap gap;

  /**
   * A block of one position.
   *
   * @param start its {@linkplain ListColumn place} in the list
   */
  ListBlock(long start, long position) {
    this(start, new long[] {position, 0}, 1);
  }

  /** Wraps the first {@code size} positions of an array, without copying. */
  public ListBlock(long start, long[] positions, int size) {
    this.start = start;
    this.positions = positions;
    this.size = size;
  }

  /** Represents a gap as a block that holds only the gap's last version. */
  public static ListBlock of(Gap gap) {
    ListBlock block = new ListBlock(gap.lastVersion(), gap.lastPosition());
    block.gap = gap;
    return block;
  }

  /** The gap that this block represents; null if it lists events. */
  public @Nullable Gap gap() {
    return gap;
  }

  /** The lowest position that this block or its gap covers. */
  public long begins() {
    return gap == null ? first() : gap.firstPosition();
  }

  /** Adds a position above the last. */
  void add(long position) {
    int index = size;
    if (index == positions.length) {
      positions = Arrays.copyOf(positions, index * 2);
    }
    positions[index] = position;
    // A release store orders the two writes for readers, without the cost of a full fence.
    SIZE.lazySet(this, index + 1);
  }

  /** The place of its first position. */
  public long start() {
    return start;
  }

  public int size() {
    return size;
  }

  public long get(int index) {
    return positions[index];
  }

  long first() {
    return get(0);
  }

  /** How many of its positions are at or below a bound. */
  public int countUpTo(long bound) {
    // Read the size first: an array read afterwards has at least that many elements.
    int known = size;
    int found = Arrays.binarySearch(positions, 0, known, bound);
    return found >= 0 ? found + 1 : -found - 1;
  }
}
