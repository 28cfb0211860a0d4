package io.varve.statemachine.expiry;

import java.util.BitSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Sorts positions in a paged bitmap of bounded size. If they do not fit, it keeps the lowest ones.
 * Not thread-safe.
 */
final class DuePositions {
  private static final int PAGE_POSITIONS = 4_096;

  private final int maxPages;
  private final NavigableMap<Long, BitSet> pages = new TreeMap<>();
  private long bound = Long.MAX_VALUE;

  DuePositions(int maxPages) {
    this.maxPages = maxPages;
  }

  /** The position from which on nothing is kept; {@link Long#MAX_VALUE} if everything fits. */
  long bound() {
    return bound;
  }

  /** Adds a position, and returns whether it is below the {@link #bound}. */
  boolean add(long position) {
    if (position < bound) {
      pages
          .computeIfAbsent(position / PAGE_POSITIONS, any -> new BitSet(PAGE_POSITIONS))
          .set((int) (position % PAGE_POSITIONS));
      if (pages.size() > maxPages) {
        bound = pages.pollLastEntry().getKey() * PAGE_POSITIONS;
      }
    }
    return position < bound;
  }

  /** Returns the lowest positions from one on, ascending. */
  List<Long> from(long first, int max) {
    return pages.tailMap(first / PAGE_POSITIONS).entrySet().stream()
        .flatMap(
            page -> page.getValue().stream().mapToObj(bit -> page.getKey() * PAGE_POSITIONS + bit))
        .filter(position -> position >= first)
        .limit(max)
        .toList();
  }
}
