package io.varve.statemachine.store.write;

import io.varve.statemachine.store.column.ByOriginColumn;
import io.varve.statemachine.store.column.OriginName;
import io.varve.statemachine.store.index.LongList;
import io.varve.statemachine.store.index.SecondChanceMap;
import org.jspecify.annotations.Nullable;

/**
 * The writer's view of one origin: its sequence numbers and their positions, including those of the
 * entry being applied. Not thread-safe.
 */
public final class StagedOrigin extends SecondChanceMap.Value {

  /** The position reported for a sequence number whose event has expired. */
  public static final long EXPIRED = ByOriginColumn.EXPIRED;

  private final OriginName name;
  private final ByOriginColumn byOrigin;
  private final byte[] headerPart;

  private long number;
  private long committedLast;

  /** The positions of the uncommitted sequence numbers; 0 for a void. */
  private @Nullable LongList staged;

  /**
   * Creates the view from the stored state.
   *
   * @param number the origin's number; 0 if nothing of it has committed
   * @param last the last stored sequence number
   */
  StagedOrigin(OriginName name, ByOriginColumn byOrigin, long number, long last) {
    this.name = name;
    this.byOrigin = byOrigin;
    this.headerPart = name.headerPart();
    this.number = number;
    this.committedLast = last;
  }

  /** The last sequence number that has committed, as an event or a void; 0 = none. */
  public long last() {
    return staged == null ? committedLast : committedLast + staged.size();
  }

  /** The position of a sequence number, 1 to {@link #last}; 0 for a void, or {@link #EXPIRED}. */
  public long position(long sequence) {
    return staged != null && sequence > committedLast
        ? staged.get((int) (sequence - committedLast - 1))
        : byOrigin.position(number, sequence);
  }

  OriginName name() {
    return name;
  }

  byte[] headerPart() {
    return headerPart;
  }

  long number() {
    return number;
  }

  boolean exists() {
    return number != 0;
  }

  /** Assigns a new origin its number. */
  void create(long newNumber) {
    number = newNumber;
  }

  /** Stages the next sequence number, and returns it. */
  long add(long position) {
    if (staged == null) {
      staged = new LongList();
    }
    staged.add(position);
    return last();
  }

  boolean isStaged() {
    return staged != null;
  }

  /** Called after the entry's batch is written. */
  void commit() {
    committedLast = last();
    staged = null;
  }
}
