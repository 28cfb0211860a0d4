package io.varve.statemachine.store.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A non-empty, ascending run of a list's positions. */
public final class ListBlock {
  private final long start;
  private final long[] positions;
  private final int offset;
  private final int size;
  private @Nullable Gap gap;

  /**
   * Wraps a part of an array, without copying.
   *
   * @param start the {@linkplain ListColumn place} of the first position in the list
   */
  public ListBlock(long start, long[] positions, int offset, int size) {
    this.start = start;
    this.positions = positions;
    this.offset = offset;
    this.size = size;
  }

  /** Represents a gap as a block that holds only the gap's last version. */
  public static ListBlock of(Gap gap) {
    ListBlock block = new ListBlock(gap.lastVersion(), new long[] {gap.lastPosition()}, 0, 1);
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

  /** The place of its first position. */
  public long start() {
    return start;
  }

  public int size() {
    return size;
  }

  public long get(int index) {
    return positions[offset + index];
  }

  long first() {
    return get(0);
  }

  /** How many of its positions are at or below a bound. */
  public int countUpTo(long bound) {
    int found = Arrays.binarySearch(positions, offset, offset + size, bound);
    return (found >= 0 ? found + 1 : -found - 1) - offset;
  }
}
