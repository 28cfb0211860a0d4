package io.varve.statemachine.store.read;

import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.statemachine.GapMarkers;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.FilterItems;
import io.varve.statemachine.condition.Walk;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.RemovalsColumn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A cursor over the events that match a filter, found through the indexes. */
final class FilterCursor extends StoreCursor {

  /** A few milliseconds' work. */
  private static final int STEPS_AT_A_TIME = 20_000;

  private final Direction direction;
  private final CommittedIndex index;
  private final FilterWalk matches;

  /** The position at which the search resumes; 0 = finished. */
  private long position;

  /** Whether the search has found the next match, or the end. */
  private boolean found;

  /** A marker for expired events that may have matched; returned once, at the first such hole. */
  private Optional<StoredEvent> missing;

  FilterCursor(LogColumns log, long head, Filter filter, long fromPosition, Direction direction) {
    super(log, head);
    this.direction = direction;
    this.index = new CommittedIndex(log, view(), head, direction);
    List<List<Walk>> items = new ArrayList<>(filter.getAnyOfCount());
    for (FilterItem item : filter.getAnyOfList()) {
      items.add(FilterItems.walks(item, index, direction));
    }
    this.matches = new FilterWalk(items, direction, STEPS_AT_A_TIME);
    this.position = start(fromPosition, direction);
    this.missing = missing(log, Math.min(head, log.gone().mark(filter, view().reads())));
  }

  private Optional<StoredEvent> missing(LogColumns log, long newest) {
    if (newest == 0) {
      return Optional.empty();
    }
    try (RemovalsColumn.Holes holes = log.gone().holes(view().reads())) {
      if (direction == Direction.FORWARD) {
        return holes
            .atOrAfter(position)
            .filter(hole -> Math.max(position, hole.first()) <= newest)
            .map(
                hole ->
                    GapMarkers.perhaps(
                        Math.min(head(), hole.last()), Math.max(position, hole.first()), newest));
      }
      long last = Math.min(position, newest);
      return holes
          .atOrBefore(last)
          .map(hole -> GapMarkers.perhaps(hole.first(), 1, Math.min(last, hole.last())));
    }
  }

  private boolean isMissingNext() {
    return missing.isPresent()
        && (position < 1 || direction.comesBefore(missing.get().position(), position));
  }

  @Override
  boolean search() {
    return events().hasNext() || searchOn() || isMissingNext();
  }

  private boolean searchOn() {
    if (!found && position >= 1 && position <= head()) {
      found = matches.seek(position);
      position = matches.position();
    }
    return found || position < 1 || position > head();
  }

  @Override
  public long lookedAt() {
    return direction == Direction.FORWARD ? position - 1 : position + 1;
  }

  @Override
  Optional<StoredEvent> advance() {
    while (!search()) {
      // Unlike look(), next() searches until it has a result.
    }
    Optional<StoredEvent> next = events().next(this::nextMatch);
    if (next.isEmpty()) {
      next = missing;
      missing = Optional.empty();
    }
    return next;
  }

  /** The next match if it is found quickly; else 0. */
  private long nextMatch() {
    if (!searchOn() || isMissingNext() || position < 1 || position > head()) {
      return 0;
    }
    found = false;
    long match = position;
    position = direction == Direction.FORWARD ? match + 1 : match - 1;
    return match;
  }

  @Override
  void closeReads() {
    index.close();
  }
}
