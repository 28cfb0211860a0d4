package io.varve.statemachine.store;

import java.util.Arrays;

/** A growable list of primitive longs. */
final class LongList {

  private long[] values = new long[4];
  private int size;

  void add(long value) {
    if (size == values.length) {
      values = Arrays.copyOf(values, size * 2);
    }
    values[size++] = value;
  }

  long get(int index) {
    return values[index];
  }

  int size() {
    return size;
  }

  long last() {
    return values[size - 1];
  }

  /** Counts the values below a bound. The list must be ascending. */
  int countBelow(long bound) {
    int found = Arrays.binarySearch(values, 0, size, bound);
    return found >= 0 ? found : -found - 1;
  }

  /** Whether any value is in an inclusive range. The list must be ascending. */
  boolean hasAny(long first, long last) {
    int index = countBelow(first);
    return index < size && values[index] <= last;
  }
}
