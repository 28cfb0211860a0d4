package io.varve.pekko;

import java.util.Objects;
import java.util.UUID;
import org.apache.pekko.persistence.query.Offset;

/**
 * Where a query continues. It names the log's identity, so that a query refuses an offset from
 * before a restore instead of skipping events. Immutable.
 */
public final class VarveOffset extends Offset {
  private final UUID logIdentity;
  private final long position;

  /** How many envelopes of the next position were delivered, if an adapter has split its event. */
  final int delivered;

  /**
   * Creates an offset after which a query continues.
   *
   * @param position a position in the log; 0 = before the first event
   * @throws IllegalArgumentException if the position is negative
   */
  public VarveOffset(UUID logIdentity, long position) {
    this(logIdentity, position, 0);
  }

  VarveOffset(UUID logIdentity, long position, int delivered) {
    if (position < 0) {
      throw new IllegalArgumentException("position must not be negative: " + position);
    }
    this.logIdentity = Objects.requireNonNull(logIdentity, "logIdentity");
    this.position = position;
    this.delivered = delivered;
  }

  /** Returns the identity of the log that the position belongs to. */
  public UUID logIdentity() {
    return logIdentity;
  }

  /** Returns the position up to which all events were delivered. */
  public long position() {
    return position;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof VarveOffset offset
        && logIdentity.equals(offset.logIdentity)
        && position == offset.position
        && delivered == offset.delivered;
  }

  @Override
  public int hashCode() {
    return Objects.hash(logIdentity, position, delivered);
  }

  @Override
  public String toString() {
    return "VarveOffset("
        + logIdentity
        + ", "
        + position
        + (delivered > 0 ? "+" + delivered : "")
        + ")";
  }
}
