package io.varve.statemachine;

import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveState;
import io.varve.sources.LogNames;

/**
 * The catalog entry of a log.
 *
 * @param number the log's number in keys, in order of creation
 * @param createdMicros the creation time, in microseconds since 1970
 * @param dropped whether the log was dropped; its name stays reserved
 * @param move what this cluster has of the log, unless it was dropped
 */
public record CatalogEntry(
    String name, int number, long createdMicros, boolean dropped, LogMove move) {
  /** The move state of a log that was created here and never sealed. */
  public static final LogMove NEVER_MOVED =
      LogMove.newBuilder().setState(MoveState.MOVE_STATE_OPEN).build();

  /** The default log's entry, which never changes and is not stored. */
  public static final CatalogEntry DEFAULT =
      new CatalogEntry(LogNames.DEFAULT, 0, 0, false, NEVER_MOVED);

  /** The maximum number of logs ever created: a log and a list number share eight key bytes. */
  public static final int MAX_LOGS = (1 << 23) - 1;

  public CatalogEntry with(LogMove next) {
    return new CatalogEntry(name, number, createdMicros, dropped, next);
  }

  public boolean isDefault() {
    return name.equals(LogNames.DEFAULT);
  }

  /** Whether the log takes changes. */
  public boolean isOpen() {
    return is(MoveState.MOVE_STATE_OPEN);
  }

  public boolean isSealed() {
    return is(MoveState.MOVE_STATE_SEALED);
  }

  public boolean isArriving() {
    return is(MoveState.MOVE_STATE_ARRIVING);
  }

  public boolean isReadable() {
    return isOpen() || isSealed();
  }

  /** Whether the store has the whole log, served or not. */
  public boolean isComplete() {
    return isReadable() || is(MoveState.MOVE_STATE_RELEASED);
  }

  public boolean hasRows() {
    return isComplete() || isArriving();
  }

  /** Whether callers are sent to another cluster. */
  public boolean hasMoved() {
    return !dropped && !move.getMovedTo().isEmpty();
  }

  /** Whether a move, finished or not, keeps the log from taking changes. */
  public boolean isMoving() {
    return !isOpen() && (hasRows() || hasMoved());
  }

  /** Whether a new log may take the name: only a discarded arrival has had it. */
  public boolean isVacant() {
    return !dropped && !hasRows() && !hasMoved();
  }

  private boolean is(MoveState state) {
    return !dropped && move.getState() == state;
  }
}
