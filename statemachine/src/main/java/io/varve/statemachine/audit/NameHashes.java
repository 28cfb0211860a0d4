package io.varve.statemachine.audit;

import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Maps the numbers of sources or labels to the hashes of their names. It holds one page of numbers
 * and scans all names to load another, so ask in ascending order.
 */
final class NameHashes {
  /** A full page takes 32 MiB. */
  static final int PAGE_SIZE = 1 << 22;

  private final Consumer<Sink> scan;
  private long[] hashes = {};
  private long page = -1;

  /** Avoids a scan for each damaged list number. Unknown until the first scan. */
  private long maxNumber = Long.MAX_VALUE;

  interface Sink {
    void accept(long number, long hash);
  }

  NameHashes(Consumer<Sink> scan) {
    this.scan = scan;
  }

  /** The sum of the hashes of all names with a number, of which a sound store has one. */
  long of(long number) {
    if (number < 1 || number > maxNumber) {
      return 0;
    }
    if (number / PAGE_SIZE != page) {
      page = number / PAGE_SIZE;
      maxNumber = 0;
      Arrays.fill(hashes, 0);
      scan.accept(this::load);
    }
    int index = (int) (number % PAGE_SIZE);
    return index < hashes.length ? hashes[index] : 0;
  }

  private void load(long number, long hash) {
    maxNumber = Math.max(maxNumber, number);
    if (number > 0 && number / PAGE_SIZE == page) {
      int index = (int) (number % PAGE_SIZE);
      if (index >= hashes.length) {
        hashes = Arrays.copyOf(hashes, 2 * Integer.highestOneBit(index | 1));
      }
      hashes[index] += hash;
    }
  }
}
