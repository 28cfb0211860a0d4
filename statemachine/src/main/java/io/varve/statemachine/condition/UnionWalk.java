package io.varve.statemachine.condition;

import io.varve.statemachine.LogReader.Direction;
import java.util.List;

/** The union of walks, without duplicates. */
public final class UnionWalk implements Walk {

  private final Walk[] members;
  private final Direction direction;

  /** Each member's last result; {@code 0} before its first seek and once it is exhausted. */
  private final long[] stops;

  private final boolean[] asked;

  /** Merges walks that all have the given direction. */
  public UnionWalk(List<? extends Walk> members, Direction direction) {
    this.members = members.toArray(new Walk[0]);
    this.direction = direction;
    this.stops = new long[this.members.length];
    this.asked = new boolean[this.members.length];
  }

  @Override
  public long seek(long position) {
    long nearest = NONE;
    for (int i = 0; i < members.length; i++) {
      long stop = seek(i, position);
      if (stop != NONE && (nearest == NONE || direction.comesBefore(stop, nearest))) {
        nearest = stop;
      }
    }
    return nearest;
  }

  @Override
  public long steps() {
    long steps = 0;
    for (Walk member : members) {
      steps += member.steps();
    }
    return steps;
  }

  /** Seeks one member, unless its last result is already at or past the position. */
  private long seek(int member, long position) {
    long stop = stops[member];
    if (!asked[member] || (stop != NONE && direction.comesBefore(stop, position))) {
      asked[member] = true;
      stop = members[member].seek(position);
      stops[member] = stop;
    }
    return stop;
  }
}
