package io.varve.statemachine.store.column;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The deduplication record of an append with an id.
 *
 * @param firstPosition the position of its first event
 * @param idHigh the first eight bytes of its id
 * @param idLow the last eight bytes of its id
 * @param count the number of its events
 * @param digestHigh the first eight bytes of its events' digest
 * @param digestLow the next eight bytes of the digest
 */
public record AppendRow(
    long firstPosition, long idHigh, long idLow, int count, long digestHigh, long digestLow) {

  public long lastPosition() {
    return firstPosition + count - 1;
  }

  /** Whether the digest was cleared because one of the events was erased or has expired. */
  public boolean isUncompared() {
    return digestHigh == 0 && digestLow == 0;
  }

  AppendRow withoutDigest() {
    return new AppendRow(firstPosition, idHigh, idLow, count, 0, 0);
  }

  /** Finds an append by its first position in a list that is in log order. */
  public static Optional<AppendRow> startingAt(long firstPosition, List<AppendRow> appends) {
    int found =
        Collections.binarySearch(
            appends,
            new AppendRow(firstPosition, 0, 0, 0, 0, 0),
            Comparator.comparingLong(AppendRow::firstPosition));
    return found < 0 ? Optional.empty() : Optional.of(appends.get(found));
  }
}
