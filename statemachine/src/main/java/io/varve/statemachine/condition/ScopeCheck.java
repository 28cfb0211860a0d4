package io.varve.statemachine.condition;

import io.varve.proto.v1.ConcurrencyScope;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.sources.FieldFilters;
import io.varve.statemachine.FieldIndex;
import io.varve.statemachine.IndexNotReadyException;
import io.varve.statemachine.LogReader.Direction;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the newest event that violates a concurrency scope.
 *
 * <p>Items are searched in order, each only above the newest match so far. Within an item, each
 * walk first seeks its newest position, so that one label without a newer event ends the search.
 * The walks are then intersected from the oldest of those positions. Every seek costs {@link
 * Walk#steps()}.
 */
final class ScopeCheck {

  private final LogView log;

  ScopeCheck(LogView log) {
    this.log = log;
  }

  /**
   * The position of the newest event above {@code after} that the filter matches; {@link Walk#NONE}
   * if there is none, or if the budget is exceeded before one is found.
   *
   * @throws IndexNotReadyException if the filter names an index that is unknown or still building
   */
  long newestMatch(ConcurrencyScope scope, StepBudget budget) {
    Filter filter = FieldFilters.unwrap(scope.getFilter());
    long newest = newestDrop(filter, scope.getAfter());
    long floor = Math.max(newest, scope.getAfter());
    for (FilterItem item : filter.getAnyOfList()) {
      long match = newestMatch(item, floor, budget);
      if (budget.exceeded()) {
        return Walk.NONE;
      }
      if (match != Walk.NONE) {
        newest = match;
        floor = match;
      }
    }
    return newest;
  }

  /**
   * A read before a drop went through another index, so the drop is a conflict. Position 0 relies
   * on no read.
   */
  private long newestDrop(Filter filter, long after) {
    long newest = Walk.NONE;
    for (FieldIndex index : log.indexes().ready(filter)) {
      newest = Math.max(newest, index.stored().getPredecessorDroppedAt());
    }
    return after > 0 && newest > after ? newest : Walk.NONE;
  }

  private long newestMatch(FilterItem item, long floor, StepBudget budget) {
    List<Walk> walks = new ArrayList<>();
    for (Walk walk : FilterItems.walks(item, log.backward(), log.indexes(), Direction.BACKWARD)) {
      walks.add(new BoundedWalk(walk, floor, budget));
    }
    long candidate = log.head();
    for (Walk walk : walks) {
      long newestStop = walk.seek(log.head());
      if (newestStop == Walk.NONE) {
        return Walk.NONE;
      }
      candidate = Math.min(candidate, newestStop);
    }
    return new IntersectionWalk(walks).seek(candidate);
  }
}
