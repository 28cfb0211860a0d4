package io.varve.statemachine.store;

import java.util.Arrays;

/** Numbers, without boxes. */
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

  /** Of rising numbers: how many are below a bound. */
  int countBelow(long bound) {
    int found = Arrays.binarySearch(values, 0, size, bound);
    return found >= 0 ? found : -found - 1;
  }

  /** Of rising numbers: whether one is in a range, inclusive. */
  boolean hasAny(long first, long last) {
    int index = countBelow(first);
    return index < size && values[index] <= last;
  }
}
