package io.varve.statemachine.store;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What is remembered of an append with an id, beside its events.
 *
 * @param firstPosition the position of its first event
 * @param idHigh the first eight bytes of its id
 * @param idLow the last eight bytes of its id
 * @param count how many events it has
 * @param digestHigh the first eight bytes of its events' digest
 * @param digestLow the next eight bytes of it
 */
public record AppendRow(
    long firstPosition, long idHigh, long idLow, int count, long digestHigh, long digestLow) {

  /** The position of its last event. */
  public long lastPosition() {
    return firstPosition + count - 1;
  }

  /** Whether one of its events is gone, and with it the digest. */
  public boolean isUncompared() {
    return digestHigh == 0 && digestLow == 0;
  }

  AppendRow withoutDigest() {
    return new AppendRow(firstPosition, idHigh, idLow, count, 0, 0);
  }

  /** The one with this first position, among appends in the log's order. */
  static Optional<AppendRow> startingAt(long firstPosition, List<AppendRow> appends) {
    int found =
        Collections.binarySearch(
            appends,
            new AppendRow(firstPosition, 0, 0, 0, 0, 0),
            Comparator.comparingLong(AppendRow::firstPosition));
    return found < 0 ? Optional.empty() : Optional.of(appends.get(found));
  }
}
