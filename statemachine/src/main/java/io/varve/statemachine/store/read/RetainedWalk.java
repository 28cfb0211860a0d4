package io.varve.statemachine.store.read;

import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.condition.Walk;
import io.varve.statemachine.store.column.Hole;
import io.varve.statemachine.store.column.RemovalsColumn;
import java.util.Optional;

/** Walks the positions that lie in no hole, without regard to the head. Not thread-safe. */
final class RetainedWalk implements Walk {
  private final RemovalsColumn.Holes holes;
  private final Direction direction;

  /** The first hole at or past the last position sought. */
  private Optional<Hole> hole;

  RetainedWalk(RemovalsColumn.Holes holes, Direction direction, long from) {
    this.holes = holes;
    this.direction = direction;
    this.hole = holeFrom(from);
  }

  @Override
  public long seek(long from) {
    boolean forward = direction == Direction.FORWARD;
    long position = from;
    while (hole.isPresent()
        && (forward ? hole.get().first() <= position : hole.get().last() >= position)) {
      position =
          forward
              ? Math.max(position, hole.get().last() + 1)
              : Math.min(position, hole.get().first() - 1);
      hole = holeFrom(position);
    }
    return position;
  }

  private Optional<Hole> holeFrom(long position) {
    return direction == Direction.FORWARD ? holes.atOrAfter(position) : holes.atOrBefore(position);
  }
}
