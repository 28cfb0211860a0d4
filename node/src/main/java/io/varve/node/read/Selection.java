package io.varve.node.read;

import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.FilterMatcher;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Selects the events of a stream. */
public sealed interface Selection {

  /** Opens a cursor at a position (inclusive); filter its events with {@link #leavesOut}. */
  EventCursor open(LogReader reader, long fromPosition, Direction direction);

  /** Whether an event is selected. */
  boolean includes(StoredEvent event);

  /** Whether to skip an event that the cursor returned. */
  default boolean leavesOut(StoredEvent event) {
    return false;
  }

  /** The filter whose matches are exactly the selected events, if there is one. */
  default Optional<Filter> asFilter() {
    return Optional.empty();
  }

  /** The filter items that its cursor walks; possibly none. */
  default Filter items() {
    return asFilter().orElse(Filter.getDefaultInstance());
  }

  /** Every event. Without {@code allGaps}, expired system records and leases are not reported. */
  record WholeLog(boolean allGaps) implements Selection {
    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      return reader.log(fromPosition, direction, allGaps);
    }

    @Override
    public boolean includes(StoredEvent event) {
      return true;
    }
  }

  /** One source's events, starting at a version. */
  record OneSource(String source, long minVersion) implements Selection {
    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      long version = reader.versionAt(source, fromPosition, direction);
      return reader.source(source, Math.max(minVersion, version), direction);
    }

    @Override
    public boolean includes(StoredEvent event) {
      return event.source().equals(source);
    }

    @Override
    public Optional<Filter> asFilter() {
      return Optional.of(
          Filter.newBuilder().addAnyOf(FilterItem.newBuilder().setSource(source)).build());
    }
  }

  /** Events that match a filter. */
  record Matching(Filter filter, FilterMatcher matcher) implements Selection {
    Matching(Filter filter) {
      this(filter, new FilterMatcher(filter));
    }

    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      return reader.filter(filter, fromPosition, direction);
    }

    @Override
    public boolean includes(StoredEvent event) {
      return matcher.matches(event);
    }

    @Override
    public Optional<Filter> asFilter() {
      return Optional.of(filter);
    }
  }

  /**
   * Excludes event types from another selection. No index supports exclusion, so these events are
   * read and skipped.
   */
  record AllBut(Selection of, Set<String> types) implements Selection {
    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      return of.open(reader, fromPosition, direction);
    }

    @Override
    public boolean includes(StoredEvent event) {
      return !leavesOut(event) && of.includes(event);
    }

    @Override
    public boolean leavesOut(StoredEvent event) {
      return types.contains(event.type()) && !event.isMissing();
    }

    @Override
    public Filter items() {
      return of.items();
    }
  }

  /** The events of the sources with given prefixes, optionally only a filter's matches. */
  record Under(List<String> prefixes, Optional<Matching> matching) implements Selection {
    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      return reader.under(prefixes, items(), fromPosition, direction);
    }

    @Override
    public Filter items() {
      return matching.map(Matching::filter).orElse(Filter.getDefaultInstance());
    }

    @Override
    public boolean includes(StoredEvent event) {
      return prefixes.stream().anyMatch(event.source()::startsWith)
          && matching.map(filter -> filter.includes(event)).orElse(true);
    }
  }
}
