package io.varve.statemachine.store.read;

import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.condition.Walk;
import java.util.List;

/**
 * Finds the matches of a filter with bounded work per call: if two frequent labels rarely occur
 * together, the next match may be millions of steps away.
 *
 * <p>An item is the intersection of its walks (a leapfrog join); the filter is the union of its
 * items.
 */
final class FilterWalk {

  private final Direction direction;
  private final Item[] items;
  private final int steps;

  private long position;

  /**
   * Creates a walk.
   *
   * @param items for each filter item, the walks to intersect, all in the same direction
   * @param steps the approximate number of index seeks per call
   */
  FilterWalk(List<List<Walk>> items, Direction direction, int steps) {
    this.direction = direction;
    this.items = items.stream().map(Item::new).toArray(Item[]::new);
    this.steps = steps / items.size();
  }

  /**
   * Searches for the first match at or past {@code from}, which must not move back between calls.
   *
   * @return true if {@link #position} is the match, or {@link Walk#NONE}; false if the caller must
   *     resume from {@link #position}, before which nothing matches
   */
  boolean seek(long from) {
    long match = Walk.NONE;
    long undecided = Walk.NONE;
    for (Item item : items) {
      boolean decided = item.seek(from);
      if (item.at == Walk.NONE) {
        continue;
      }
      if (decided) {
        match = nearer(item.at, match);
      } else {
        undecided = nearer(item.at, undecided);
      }
    }
    boolean known = undecided == Walk.NONE || nearer(match, undecided) == match;
    position = known ? match : undecided;
    return known;
  }

  /** The result of the last {@link #seek}. */
  long position() {
    return position;
  }

  private long nearer(long one, long other) {
    if (one == Walk.NONE || other == Walk.NONE) {
      return one == Walk.NONE ? other : one;
    }
    return direction.comesBefore(one, other) ? one : other;
  }

  /** The search state of one filter item. */
  private final class Item {
    private final Walk[] walks;

    /** The candidate, before which nothing matches; {@link Walk#NONE} = no match is left. */
    private long at;

    private boolean begun;

    /** Whether {@link #at} is the result and not just a candidate. */
    private boolean decided;

    Item(List<Walk> walks) {
      this.walks = walks.toArray(new Walk[0]);
    }

    boolean seek(long from) {
      if (!begun || (at != Walk.NONE && direction.comesBefore(at, from))) {
        begun = true;
        at = from;
        decided = false;
      }
      if (!decided) {
        decided = leap();
      }
      return decided;
    }

    private boolean leap() {
      int agreeing = 0;
      // Allow at least two rounds, to guarantee progress.
      int left = Math.max(steps, 2 * walks.length);
      for (int i = 0; agreeing < walks.length; i = (i + 1) % walks.length) {
        if (left-- == 0) {
          return false;
        }
        long stop = walks[i].seek(at);
        if (stop == Walk.NONE) {
          at = Walk.NONE;
          return true;
        }
        agreeing = stop == at ? agreeing + 1 : 1;
        at = stop;
      }
      return true;
    }
  }
}
