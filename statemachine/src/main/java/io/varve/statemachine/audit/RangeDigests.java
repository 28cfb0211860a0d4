package io.varve.statemachine.audit;

import java.util.Arrays;

/**
 * An order-independent digest for each range of positions: the sum of the hashes of its entries. It
 * is zero if the same entries were added and subtracted. In a very long log, distant ranges share a
 * digest.
 */
final class RangeDigests {
  private static final int RANGE_BITS = 8;
  private static final int MAX_DIGESTS = 1 << 16;

  /** Keeps zeros from hashing to zero. */
  private static final long SEED = 0x9E3779B97F4A7C15L;

  private final long[] sums;

  /** The head only sizes the table: any position is accepted. */
  RangeDigests(long head) {
    sums = new long[Integer.highestOneBit((int) Math.min(MAX_DIGESTS, (head >>> RANGE_BITS) + 1))];
  }

  void add(long position, long entry) {
    sums[index(position)] += hash(entry, position);
  }

  void subtract(long position, long entry) {
    sums[index(position)] -= hash(entry, position);
  }

  boolean differsAt(long position) {
    return sums[index(position)] != 0;
  }

  boolean differs() {
    return Arrays.stream(sums).anyMatch(sum -> sum != 0);
  }

  long hash(long first, long second) {
    return mix(mix(SEED ^ first) + second);
  }

  long hash(long first, String second) {
    long hash = hash(first, second.length());
    for (int i = 0; i < second.length(); i++) {
      hash = mix(hash + second.charAt(i));
    }
    return hash;
  }

  private int index(long position) {
    return (int) (position >>> RANGE_BITS) & (sums.length - 1);
  }

  /** The finalizer of SplitMix64. */
  private static long mix(long value) {
    long mixed = (value ^ (value >>> 30)) * 0xBF58476D1CE4E5B9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
    return mixed ^ (mixed >>> 31);
  }
}
