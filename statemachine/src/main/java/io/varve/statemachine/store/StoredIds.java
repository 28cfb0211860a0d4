package io.varve.statemachine.store;

import io.varve.proto.features.Capability;
import io.varve.proto.features.PositionIds;
import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.rocksdb.Batch;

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

  private final LogColumns log;
  private long omittedFrom;

  public StoredIds(LogColumns log) {
    this.log = log;
    this.omittedFrom = log.meta().idRowsOmittedFrom().orElse(NEVER);
  }

  /** The first position of an id's newest append; 0 if it has none. */
  public static long find(LogColumns log, long high, long low) {
    long[] first = {log.appendIds().find(high, low)};
    long after = PositionIds.position(high);
    if (after != PositionIds.NONE && first[0] < after + MAX_DISTANCE) {
      log.appends()
          .forEachBetween(
              Math.max(after, first[0]),
              after + MAX_DISTANCE,
              log.store().listReads(),
              append -> {
                if (append.idHigh() == high && append.idLow() == low) {
                  first[0] = append.firstPosition();
                }
              });
    }
    return first[0];
  }

  /** Indexes an append. */
  public void put(Batch batch, AppendRow append, int formatLevel) {
    if (omittedFrom == NEVER && Capability.POSITION_IDS.isIn(formatLevel) && isNear(append)) {
      omittedFrom = append.firstPosition();
      log.meta().putIdRowsOmittedFrom(batch, omittedFrom);
    }
    if (hasRow(append)) {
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
    return append.firstPosition() < omittedFrom || !isNear(append);
  }

  private static boolean isNear(AppendRow append) {
    long after = PositionIds.position(append.idHigh());
    return after != PositionIds.NONE
        && append.firstPosition() > after
        && append.firstPosition() <= after + MAX_DISTANCE;
  }
}
