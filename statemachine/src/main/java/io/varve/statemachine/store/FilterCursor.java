package io.varve.statemachine.store;

import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.FilterItems;
import io.varve.statemachine.condition.Walk;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Walks the events that a filter matches, found through the indexes. */
final class FilterCursor extends StoreCursor {

  /** A few milliseconds' work. */
  private static final int STEPS_AT_A_TIME = 20_000;

  private final Direction direction;
  private final CommittedIndex index;
  private final FilterWalk matches;

  /** Where to look on; 0 = nowhere. */
  private long position;

  /** Whether it is known what comes next. */
  private boolean found;

  FilterCursor(LogColumns log, long head, Filter filter, long fromPosition, Direction direction) {
    super(log, head);
    this.direction = direction;
    this.index = new CommittedIndex(log, head, direction);
    List<List<Walk>> items = new ArrayList<>(filter.getAnyOfCount());
    for (FilterItem item : filter.getAnyOfList()) {
      items.add(FilterItems.walks(item, index, direction));
    }
    this.matches = new FilterWalk(items, direction, STEPS_AT_A_TIME);
    this.position =
        direction == Direction.FORWARD
            ? Math.max(1, fromPosition)
            : Math.max(0, Math.min(head, fromPosition));
  }

  @Override
  boolean search() {
    return events().hasNext() || searchOn();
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
      // A caller that asks for no more than the next event waits for it.
    }
    return events().next(this::nextMatch);
  }

  /** The next match if it is found quickly; else 0. */
  private long nextMatch() {
    if (!searchOn() || position < 1 || position > head()) {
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
