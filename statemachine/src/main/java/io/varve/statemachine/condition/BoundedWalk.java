package io.varve.statemachine.condition;

/**
 * A backward walk that charges each seek to a budget. It ends at a floor position, or when the
 * budget is exceeded.
 */
final class BoundedWalk implements Walk {

  private final Walk walk;
  private final long floor;
  private final StepBudget budget;

  /** Creates a walk that ignores positions at or below {@code floor}. */
  BoundedWalk(Walk walk, long floor, StepBudget budget) {
    this.walk = walk;
    this.floor = floor;
    this.budget = budget;
  }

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
