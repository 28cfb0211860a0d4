package io.varve.statemachine.store.write;

import io.varve.statemachine.store.LabelReads;
import io.varve.statemachine.store.index.ListEntry;
import java.util.function.LongFunction;

/** The writer's cache entry for a label: its number and, loaded lazily, its newest position. */
final class LabelEntry extends ListEntry {
  private static final long UNKNOWN = -1;

  private final long number;
  private long newest = UNKNOWN;

  LabelEntry(long number) {
    this.number = number;
  }

  long number() {
    return number;
  }

  /** Records an event with this label; returns false if it was already recorded. */
  boolean add(long position) {
    boolean added = newest != position;
    newest = position;
    return added;
  }

  /** Invalidates the cached newest position, whose event may have been removed. */
  void forgetNewest() {
    newest = UNKNOWN;
  }

  /** The newest position at or below a bound; 0 if there is none. */
  long floor(long bound, LongFunction<LabelReads> reads) {
    if (newest == UNKNOWN) {
      newest = reads.apply(number).floor(number, Long.MAX_VALUE);
    }
    return newest <= bound ? newest : reads.apply(number).floor(number, bound);
  }
}
