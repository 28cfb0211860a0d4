package io.varve.client.internal.read;

import io.varve.client.Filter;
import io.varve.client.InvalidArgumentException;
import io.varve.client.UnimplementedException;
import java.util.Optional;

/** Explains errors from older nodes that lack type-exclusion, match-all or prefix filters. */
final class BroadFilters {

  private BroadFilters() {}

  /**
   * Returns the error to report. An older node sees such a filter as having no items and rejects it
   * as invalid, which this translates to "unimplemented".
   */
  static Throwable told(Optional<Filter> filter, Throwable error) {
    boolean broad = filter.isPresent() && filter.get().exceptTypes().isPresent();
    return broad
            && error instanceof InvalidArgumentException refused
            && refused.field().equals("filter.any_of")
        ? new UnimplementedException(
            "the node is of an older release, which knows no filter that "
                + (filter.get().sourcePrefixes().isEmpty()
                    ? "leaves out types or matches any event"
                    : "names prefixes of sources")
                + ": upgrade all nodes first")
        : error;
  }
}
