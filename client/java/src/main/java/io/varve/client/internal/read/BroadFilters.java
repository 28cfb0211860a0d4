package io.varve.client.internal.read;

import io.varve.client.Filter;
import io.varve.client.InvalidArgumentException;
import io.varve.client.UnimplementedException;
import io.varve.client.VarveException;
import java.util.Optional;

/**
 * Explains errors from older nodes that lack type-exclusion, match-all, prefix or field filters.
 */
public final class BroadFilters {

  private BroadFilters() {}

  /**
   * Returns the error to report. An older node sees such a filter as having no items and rejects it
   * as invalid, which this translates to "unimplemented".
   */
  static Throwable explained(Optional<Filter> filter, Throwable error) {
    if (filter.isPresent() && filter.get().hasFields() && error instanceof VarveException failure) {
      return explainFields(failure);
    }
    boolean broad = filter.isPresent() && filter.get().exceptTypes().isPresent();
    return broad
            && error instanceof InvalidArgumentException refused
            && refused.field().equals("filter.any_of")
        ? new UnimplementedException(
            "the node runs an older release, which does not support a filter that "
                + (filter.get().sourcePrefixes().isEmpty()
                    ? "excludes types or matches all events"
                    : "has source prefixes")
                + ": upgrade all nodes first")
        : error;
  }

  /** Returns the error to report for a filter that has fields, and therefore has items. */
  public static VarveException explainFields(VarveException error) {
    return error instanceof InvalidArgumentException
            && String.valueOf(error.getMessage()).contains("a filter needs at least one item")
        ? new UnimplementedException(
            "the node runs an older release, which does not support field indexes: upgrade all"
                + " nodes first")
        : error;
  }
}
