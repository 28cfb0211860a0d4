package io.varve.statemachine.condition;

import io.varve.statemachine.LogReader.Direction;
import java.util.function.LongUnaryOperator;

/**
 * Walks the events of one source. Its list is keyed by version, and positions increase with
 * versions, so a seek is a galloping search from the last result.
 */
public final class VersionWalk implements Walk {

  private final Direction direction;
  private final long versions;
  private final LongUnaryOperator positionOfVersion;

  /** The index of the last result in walk order, from 0; −1 before the first seek. */
  private long stop = -1;

  /** Its position, {@link #NONE} before the first. */
  private long stopPosition = NONE;

  /**
   * @param versions the source's version: how many events it has
   * @param positionOfVersion the position of each version from 1 to {@code versions}; of an expired
   *     one, that of the next event on the way, or else 0 backward and {@link Long#MAX_VALUE}
   *     forward
   */
  public VersionWalk(Direction direction, long versions, LongUnaryOperator positionOfVersion) {
    this.direction = direction;
    this.versions = versions;
    this.positionOfVersion = positionOfVersion;
  }

  @Override
  public long seek(long position) {
    if (stopPosition != NONE && reaches(stopPosition, position)) {
      return stopPosition;
    }
    // Invariant: `low` lies before the position, as does everything before it; the answer is in
    // (low, high], where `versions` stands for none, and `answer` is the position of `high`.
    long low = stop;
    long high = Math.min(low + 1, versions);
    long answer = NONE;
    for (long stride = 2; high < versions; stride <<= 1) {
      long at = positionAt(high);
      if (reaches(at, position)) {
        answer = at;
        break;
      }
      low = high;
      high = stride > versions - low ? versions : low + stride;
    }
    while (high - low > 1) {
      long middle = (low + high) >>> 1;
      long at = positionAt(middle);
      if (reaches(at, position)) {
        high = middle;
        answer = at;
      } else {
        low = middle;
      }
    }
    stop = high;
    stopPosition = answer == Long.MAX_VALUE ? NONE : answer;
    return stopPosition;
  }

  /** The bit length of the version, which is the cost of a binary search over all versions. */
  @Override
  public long steps() {
    return Math.max(1, Long.SIZE - Long.numberOfLeadingZeros(versions));
  }

  private boolean reaches(long stopAt, long position) {
    return direction == Direction.FORWARD ? stopAt >= position : stopAt <= position;
  }

  private long positionAt(long index) {
    return positionOfVersion.applyAsLong(
        direction == Direction.FORWARD ? index + 1 : versions - index);
  }
}
