package io.varve.statemachine.store;

import io.varve.proto.features.Capability;
import io.varve.proto.features.PositionIds;
import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.rocksdb.Batch;
import java.util.Optional;

/**
 * The stored index from a non-default log's append ids to their first positions. Not thread-safe.
 *
 * <p>A row with a random key costs more than the rest of an append. So an id has no row if its
 * append has committed shortly after the {@linkplain PositionIds position in it}, where a short
 * scan finds it.
 */
public final class StoredIds {
  /** Bounds that scan. Part of the format. */
  public static final int MAX_DISTANCE = 1_024;

  private static final long NEVER = Long.MAX_VALUE;
  private static final long UNREAD = -1;

  private final LogColumns log;
  private long omittedFrom = UNREAD;

  public StoredIds(LogColumns log) {
    this.log = log;
  }

  /**
   * The newest append with an id that starts above {@code after}. One that starts above {@code
   * upTo} may be missed.
   *
   * @param after at least the head minus the deduplication window. Above both that and its own
   *     position, an id has at most one append, so the first match is the newest
   */
  public static Optional<AppendRow> find(
      LogColumns log, long high, long low, long after, long upTo, int formatLevel) {
    if (upTo <= after) {
      return Optional.empty();
    }
    long position = PositionIds.position(high);
    if (position == PositionIds.NONE || !Capability.POSITION_IDS.isIn(formatLevel)) {
      return log.appendAbove(after, log.appendIds().find(high, low));
    }
    long scanAfter = Math.max(after, position);
    long scanUpTo = Math.min(upTo, position + MAX_DISTANCE);
    long row = scanAfter == after && scanUpTo == upTo ? 0 : log.appendIds().find(high, low);
    if (row > scanAfter || scanUpTo <= scanAfter) {
      return log.appendAbove(after, row);
    }
    return log.appends()
        .search(high, low, scanAfter, scanUpTo, log.store().listReads())
        .or(() -> log.appendAbove(after, row));
  }

  /** Indexes an append. */
  public void put(Batch batch, AppendRow append, int formatLevel) {
    boolean mayOmit = Capability.POSITION_IDS.isIn(formatLevel) && isNear(append);
    if (mayOmit && omittedFrom() == NEVER) {
      omittedFrom = append.firstPosition();
      log.meta().putIdRowsOmittedFrom(batch, omittedFrom);
    }
    if (!mayOmit || hasRow(append)) {
      log.appendIds().put(batch, append);
    }
  }

  /** Removes an append from the index, unless a later one has reused its id. */
  public void forget(Batch batch, AppendRow append) {
    if (hasRow(append)) {
      log.appendIds().forget(batch, append);
    }
  }

  public boolean hasRow(AppendRow append) {
    return !isNear(append) || append.firstPosition() < omittedFrom();
  }

  private long omittedFrom() {
    if (omittedFrom == UNREAD) {
      omittedFrom = log.meta().idRowsOmittedFrom().orElse(NEVER);
    }
    return omittedFrom;
  }

  private static boolean isNear(AppendRow append) {
    long after = PositionIds.position(append.idHigh());
    return after != PositionIds.NONE
        && append.firstPosition() > after
        && append.firstPosition() <= after + MAX_DISTANCE;
  }
}
