package io.varve.client.internal.projections.selection;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.Filter;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.projections.failures.Causes;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Checks whether an event that holds up a projection still exists. */
public final class StoredEvents {
  private StoredEvents() {}

  /** Whether the event at a position, which the filter selected, was erased or has expired. */
  private static boolean isGone(VarveClient client, Optional<Filter> filter, long position) {
    return read(client, filter, position).isEmpty();
  }

  /** Whether an event that the filter selected is gone, or has lost fields since it was read. */
  public static boolean isOutdated(VarveClient client, Optional<Filter> filter, Event event) {
    return !read(client, filter, event.position()).equals(Optional.of(event));
  }

  private static Optional<Event> read(VarveClient client, Optional<Filter> filter, long position) {
    ReadOptions.Builder options =
        ReadOptions.builder()
            .fromPosition(position)
            .limit(1)
            .tellMissing()
            .tellErasures()
            .consistency(ReadConsistency.atLeast(position));
    filter.ifPresent(options::filter);
    try (EventStream events = client.read(options.build())) {
      return events.stream()
          .filter(event -> event.position() == position && !event.isErased() && !event.isMissing())
          .findFirst();
    }
  }

  /** Like {@link #isGone}, but false if the log is unavailable, for callers that ask repeatedly. */
  public static boolean isKnownToBeGone(
      VarveClient client, Optional<Filter> filter, long position) {
    try {
      return isGone(client, filter, position);
    } catch (VarveException e) {
      if (Causes.isPermanent(e)) {
        throw e;
      }
      LoggerFactory.getLogger(StoredEvents.class).debug("cannot read position {}", position, e);
      return false;
    }
  }
}
