package io.varve.statemachine.store.index;

import java.util.Arrays;

/** A growable list of primitive longs. */
public final class LongList {

  private long[] values = new long[4];
  private int size;

  public void add(long value) {
    if (size == values.length) {
      values = Arrays.copyOf(values, size * 2);
    }
    values[size++] = value;
  }

  public long get(int index) {
    return values[index];
  }

  public int size() {
    return size;
  }

  public long last() {
    return values[size - 1];
  }

  /** Counts the values below a bound. The list must be ascending. */
  public int countBelow(long bound) {
    int found = Arrays.binarySearch(values, 0, size, bound);
    return found >= 0 ? found : -found - 1;
  }

  /** Whether any value is in an inclusive range. The list must be ascending. */
  public boolean hasAny(long first, long last) {
    int index = countBelow(first);
    return index < size && values[index] <= last;
  }
}
