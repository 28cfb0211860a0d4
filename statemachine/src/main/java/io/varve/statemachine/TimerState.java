package io.varve.statemachine;

/**
 * The summary of a log's timers.
 *
 * @param next no pending timer is before it. It may be one that was cancelled or replaced
 */
public record TimerState(long pending, TimerSlot next) {
  public static final TimerState NONE = new TimerState(0, TimerSlot.NEVER);

  /** The maximum number of pending timers in a log. Part of the format, since apply enforces it. */
  public static final long MAX_PENDING = 10_000_000;

  /** Returns the state with one more timer. */
  public TimerState plus(TimerSlot timer) {
    return new TimerState(pending + 1, timer.compareTo(next) < 0 ? timer : next);
  }
}
