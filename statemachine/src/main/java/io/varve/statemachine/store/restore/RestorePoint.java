package io.varve.statemachine.store.restore;

/**
 * The target of a restore: the newest event at or below a position and recorded at or before a
 * time.
 *
 * @param position the position, from 1; {@link Long#MAX_VALUE} = no limit
 * @param recordedMicros the time, in microseconds since 1970; {@link Long#MAX_VALUE} = no limit
 */
public record RestorePoint(long position, long recordedMicros) {

  /** Restores all events. */
  public static final RestorePoint NEWEST = new RestorePoint(Long.MAX_VALUE, Long.MAX_VALUE);

  /** Whether the operator has set a limit, so that later events are unwanted, not lost. */
  public boolean isChosen() {
    return !equals(NEWEST);
  }

  /** Restores up to a position, which the backup must contain. */
  public static RestorePoint at(long position) {
    return new RestorePoint(position, Long.MAX_VALUE);
  }

  /** Restores up to a recorded time, in microseconds since 1970. */
  public static RestorePoint recordedBy(long micros) {
    return new RestorePoint(Long.MAX_VALUE, micros);
  }
}
