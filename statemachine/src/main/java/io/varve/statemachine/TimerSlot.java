package io.varve.statemachine;

/**
 * A place in the order in which a log's timers fire.
 *
 * @param dueMicros microseconds since 1970
 * @param position the position of the record that set the timer
 */
public record TimerSlot(long dueMicros, long position) implements Comparable<TimerSlot> {
  /** Before all timers. */
  public static final TimerSlot FIRST = new TimerSlot(0, 0);

  /** After all timers. */
  public static final TimerSlot NEVER = new TimerSlot(Long.MAX_VALUE, 0);

  @Override
  public int compareTo(TimerSlot other) {
    return dueMicros != other.dueMicros
        ? Long.compare(dueMicros, other.dueMicros)
        : Long.compare(position, other.position);
  }
}
