package io.varve.client;

import java.util.Objects;

/**
 * The condition that no event matching the filter exists at a position greater than {@code after}
 * (a dynamic consistency boundary).
 *
 * @param filter selects the conflicting events; it cannot exclude types, name source prefixes or
 *     match {@linkplain Filter#anyEvent any event}
 * @param after a position from 0 to the head; 0 = no matching event may exist. A position beyond
 *     the head belongs to a different history and fails with {@link OutOfRangeException}
 */
public record ConcurrencyScope(Filter filter, long after) implements Condition {

  public ConcurrencyScope {
    Objects.requireNonNull(filter, "filter");
    if (after < 0) {
      throw new IllegalArgumentException("position must not be negative: " + after);
    }
    if (!filter.sourcePrefixes().isEmpty()) {
      throw new IllegalArgumentException(
          "the filter of a scope cannot have source prefixes: only reads and subscriptions support"
              + " them");
    }
    if (filter.exceptTypes().isPresent()) {
      throw new IllegalArgumentException(
          "the filter of a scope cannot match all events or exclude types (exceptTypes): only reads"
              + " and subscriptions support that");
    }
  }

  /**
   * Requires that no matching event exists at all. If the labels are so common that the check
   * exceeds the log's {@link ScopeTooWideException limit}, the client first reads the matching
   * events, which delays the append.
   */
  public static ConcurrencyScope never(Filter filter) {
    return new ConcurrencyScope(filter, 0);
  }
}
