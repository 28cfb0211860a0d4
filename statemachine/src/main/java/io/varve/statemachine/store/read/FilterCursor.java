package io.varve.statemachine.store.read;

import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.sources.FieldFilters;
import io.varve.statemachine.FieldIndexes;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

  /** The newest expired position that may have matched; 0 = none. */
  private final long newestExpired;

  /** Whether there are items or prefixes. They get one marker for all holes, not one for each. */
  private final boolean selective;

  /** Null if nothing has expired that could concern this cursor. */
  private final RemovalsColumn.@Nullable Holes holes;

  /** The next marker for expired events. */
  private Optional<StoredEvent> missing;

  FilterCursor(LogColumns log, long head, Filter filter, long fromPosition, Direction direction) {
    this(log, head, filter, fromPosition, direction, List.of(), List.of());
  }

  /**
   * Creates a cursor over the candidates for some prefixes.
   *
   * @param filter matches every event if it has no items
   * @param prefixes restrict the markers, unless empty
   * @param restrictions restrict the events; each must allow seeks in any order
   */
  FilterCursor(
      LogColumns log,
      long head,
      Filter filter,
      long fromPosition,
      Direction direction,
      List<String> prefixes,
      List<Walk> restrictions) {
    super(log, head);
    FieldIndexes fields = FieldFilters.hasFields(filter) ? readyIndexes(filter) : FieldIndexes.NONE;
    this.direction = direction;
    this.index = new CommittedIndex(log, view(), head, direction);
    this.position = start(fromPosition, head, direction);
    this.selective = filter.getAnyOfCount() > 0 || !prefixes.isEmpty();
    ExpiryBounds expired = new ExpiryBounds(log, view().reads());
    long ofFilter = expired.of(filter, prefixes);
    boolean meetsHoles = ofFilter >= (direction == Direction.FORWARD ? position : 1);
    this.holes = meetsHoles ? log.gone().holes(view().reads()) : null;
    long ofPrefixes =
        meetsHoles ? prefixes.stream().mapToLong(expired::under).max().orElse(head) : 0;
    this.newestExpired = Math.min(head, Math.min(ofFilter, ofPrefixes));
    this.missing = missingFrom(position);
    this.matches = new FilterWalk(items(filter, fields, restrictions), direction, STEPS_AT_A_TIME);
  }

  /** Checks the indexes in this cursor's snapshot, since a drop starts to delete their lists. */
  private FieldIndexes readyIndexes(Filter filter) {
    try {
      FieldIndexes indexes = log().indexes().read(view().reads());
      indexes.ready(filter);
      return indexes;
    } catch (RuntimeException e) {
      events().close();
      view().close();
      throw e;
    }
  }

  private List<List<Walk>> items(Filter filter, FieldIndexes fields, List<Walk> restrictions) {
    List<List<Walk>> items = new ArrayList<>();
    for (FilterItem item : filter.getAnyOfList()) {
      items.add(FilterItems.walks(item, index, fields, direction));
    }
    if (items.isEmpty()) {
      items.add(holes == null ? List.of() : List.of(new RetainedWalk(holes, direction, position)));
    }
    return items.stream()
        .map(walks -> Stream.concat(restrictions.stream(), walks.stream()).toList())
        .toList();
  }

  private Optional<StoredEvent> missingFrom(long from) {
    if (holes == null || newestExpired == 0) {
      return Optional.empty();
    }
    if (direction == Direction.FORWARD) {
      return holes
          .atOrAfter(from)
          .filter(hole -> Math.max(from, hole.first()) <= newestExpired)
          .map(hole -> marker(Math.max(from, hole.first()), Math.min(head(), hole.last())));
    }
    return holes
        .atOrBefore(Math.min(from, newestExpired))
        .map(hole -> marker(hole.first(), Math.min(from, hole.last())));
  }

  private StoredEvent marker(long first, long last) {
    if (!selective) {
      return GapMarkers.ofPositions(first, last, direction);
    }
    return direction == Direction.FORWARD
        ? GapMarkers.perhaps(last, first, newestExpired)
        : GapMarkers.perhaps(first, 1, Math.min(last, newestExpired));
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
    return position - direction.step();
  }

  @Override
  Optional<StoredEvent> advance() {
    while (!search()) {
      // Unlike look(), next() searches until it has a result.
    }
    Optional<StoredEvent> next = events().next(this::nextMatch);
    if (next.isEmpty() && missing.isPresent()) {
      next = missing;
      missing =
          selective ? Optional.empty() : missingFrom(next.get().position() + direction.step());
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
    position = match + direction.step();
    return match;
  }

  @Override
  void closeReads() {
    index.close();
    if (holes != null) {
      holes.close();
    }
  }
}
