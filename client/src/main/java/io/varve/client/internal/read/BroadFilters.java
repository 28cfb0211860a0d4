package io.varve.client.internal.read;

import io.varve.client.Filter;
import io.varve.client.InvalidArgumentException;
import io.varve.client.UnimplementedException;
import java.util.Optional;

/**
 * Filters that leave out types, match any event or name prefixes, and nodes that do not know them.
 */
final class BroadFilters {

  private BroadFilters() {}

  /**
   * Why a read or subscription failed. To a node of an older release such a filter is one without
   * items, which it refuses as that.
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
