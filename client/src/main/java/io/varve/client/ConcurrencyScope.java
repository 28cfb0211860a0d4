package io.varve.client;

import java.util.Objects;

/**
 * No event that matches the filter exists at a position greater than {@code after}.
 *
 * @param filter what conflicts; it cannot leave out types or match {@linkplain Filter#anyEvent any
 *     event}
 * @param after a position, 0 to the head; 0 = nothing matching may exist yet. One above the head at
 *     the time of the decision is refused ({@link OutOfRangeException}): it was taken from another
 *     history
 */
public record ConcurrencyScope(Filter filter, long after) implements Condition {

  public ConcurrencyScope {
    Objects.requireNonNull(filter, "filter");
    if (after < 0) {
      throw new IllegalArgumentException("a position is never negative: " + after);
    }
    if (!filter.sourcePrefixes().isEmpty()) {
      throw new IllegalArgumentException(
          "the filter of a scope cannot name prefixes of sources: only those of reads and subscriptions can");
    }
    if (filter.exceptTypes().isPresent()) {
      throw new IllegalArgumentException(
          "the filter of a scope cannot match any event or leave out types (exceptTypes): only"
              + " those of reads and subscriptions can");
    }
  }

  /**
   * No event that matches the filter exists at all. If the log alone cannot tell that within its
   * {@link ScopeTooWideException limit}, because the labels named are on very many events, the
   * client reads first what matches, and the append takes as much longer.
   */
  public static ConcurrencyScope never(Filter filter) {
    return new ConcurrencyScope(filter, 0);
  }
}
