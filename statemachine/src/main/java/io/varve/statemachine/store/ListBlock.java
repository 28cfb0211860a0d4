package io.varve.statemachine.store;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * A stretch of one list's positions: rising, and never empty. One thread may add while others read.
 */
final class ListBlock {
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

  /** A block of the first {@code size} positions of an array, which it keeps. */
  ListBlock(long start, long[] positions, int size) {
    this.start = start;
    this.positions = positions;
    this.size = size;
  }

  /** The block that stands for a gap: it has the last version alone. */
  static ListBlock of(Gap gap) {
    ListBlock block = new ListBlock(gap.lastVersion(), gap.lastPosition());
    block.gap = gap;
    return block;
  }

  /** The gap that it stands for; null if it has events. */
  @Nullable Gap gap() {
    return gap;
  }

  /** The least position that it stands for. */
  long begins() {
    return gap == null ? first() : gap.firstPosition();
  }

  /** Adds a position above the last. */
  void add(long position) {
    int index = size;
    if (index == positions.length) {
      positions = Arrays.copyOf(positions, index * 2);
    }
    positions[index] = position;
    // Readers need the order of the two writes. A full fence would also wait for memory.
    SIZE.lazySet(this, index + 1);
  }

  /** The place of its first position. */
  long start() {
    return start;
  }

  int size() {
    return size;
  }

  long get(int index) {
    return positions[index];
  }

  long first() {
    return get(0);
  }

  /** How many of its positions are at or below a bound. */
  int countUpTo(long bound) {
    // The size first: an array that is read after it has at least so many.
    int known = size;
    int found = Arrays.binarySearch(positions, 0, known, bound);
    return found >= 0 ? found + 1 : -found - 1;
  }
}
