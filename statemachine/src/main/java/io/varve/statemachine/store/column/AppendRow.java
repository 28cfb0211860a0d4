package io.varve.statemachine.store.column;

import io.varve.sources.SystemSource;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.AppendOutcome.SourceVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;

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

  public boolean hasId(long high, long low) {
    return idLow == low && idHigh == high;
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

  /**
   * Rebuilds the append's response from its events, marked as replayed. Responses are not stored.
   *
   * @param location looks up a position
   */
  public Appended originalAnswer(LongFunction<Optional<EventLocation>> location) {
    Map<String, Long> versions = new LinkedHashMap<>();
    long recordedMicros = 0;
    int records = 0;
    for (long i = firstPosition; i <= lastPosition(); i++) {
      Optional<EventLocation> appended = location.apply(i);
      if (appended.isPresent()) {
        versions.put(appended.get().source(), appended.get().version());
        records += SystemSource.precedesEvents(appended.get().source()) ? 1 : 0;
        recordedMicros = appended.get().recordedMicros();
      }
    }
    List<SourceVersion> inOrder = new ArrayList<>(versions.size());
    versions.forEach((source, version) -> inOrder.add(new SourceVersion(source, version)));
    return new Appended(
            firstPosition, lastPosition(), inOrder, recordedMicros, true, List.of(), isUncompared())
        .withoutRecords(records);
  }
}
