package io.varve.statemachine.condition;

/**
 * A backward walk that charges each seek to a budget. It ends at a floor position, or when the
 * budget is exceeded.
 *
 * @param floor positions at or below this are ignored
 */
record BoundedWalk(Walk walk, long floor, StepBudget budget) implements Walk {

  @Override
  public long seek(long position) {
    if (!budget.take(walk.steps())) {
      return NONE;
    }
    long stop = walk.seek(position);
    return stop > floor ? stop : NONE;
  }

  @Override
  public long steps() {
    return walk.steps();
  }
}
