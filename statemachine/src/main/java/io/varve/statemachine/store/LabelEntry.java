package io.varve.statemachine.store;

import java.util.function.LongFunction;

/** What the writer knows of one label: its number, and its newest position once it was needed. */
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

  /** Notes an event with this label; false if that event was noted already. */
  boolean add(long position) {
    boolean added = newest != position;
    newest = position;
    return added;
  }

  /** Its newest event may be gone. */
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
