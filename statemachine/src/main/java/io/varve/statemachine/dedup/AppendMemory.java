package io.varve.statemachine.dedup;

import com.google.protobuf.ByteString;
import io.varve.proto.features.Capability;
import io.varve.proto.features.PositionIds;
import io.varve.proto.v1.AppendId;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.AppendOutcome.Refusal;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.store.codec.EncodedEvents;
import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.write.StagedLog;
import java.util.Optional;

/**
 * Deduplicates appends by id: an id is new, a retry, or too old to know. An id is remembered while
 * its first position is greater than the head minus the window. Not thread-safe.
 */
public final class AppendMemory {

  private final StagedLog log;
  private final AppendIds index;

  public AppendMemory(StagedLog log, AppendIds index) {
    this.log = log;
    this.index = index;
  }

  /**
   * The outcome of an append if its id alone determines it; empty for a new append.
   *
   * @param window for how many positions an id is remembered
   */
  public Optional<AppendOutcome> recall(AppendId id, EncodedEvents events, long window) {
    return recall(high(id.getId()), low(id.getId()), id.getKnownPosition(), events, window);
  }

  /** Like {@link #recall(AppendId, EncodedEvents, long)}, given the two halves of the id. */
  public Optional<AppendOutcome> recall(
      long idHigh, long idLow, long knownPosition, EncodedEvents events, long window) {
    long after = Math.max(0, log.head() - window);
    // Such an id was made with its known position, so all of its attempts have come later.
    if (PositionIds.position(idHigh) == knownPosition
        && Capability.POSITION_IDS.isIn(log.formatLevel())) {
      after = Math.max(after, knownPosition);
    }
    Optional<AppendRow> earlier = index.find(idHigh, idLow, after);
    return earlier.isPresent()
        ? Optional.of(answer(earlier.get(), events))
        : checkKnownPosition(knownPosition, window);
  }

  private Optional<AppendOutcome> checkKnownPosition(long known, long window) {
    long edge = log.head() - window;

    if (Long.compareUnsigned(known, log.head()) > 0) {
      return Optional.of(
          new Refused(
              Refusal.OUT_OF_RANGE,
              "append.append_id.known_position",
              "known_position is "
                  + Long.toUnsignedString(known)
                  + ", above the head "
                  + log.head()
                  + ": it predates a restore, or belongs to another log"));
    }
    if (known < edge) {
      return Optional.of(
          new Refused(
              Refusal.FATE_UNKNOWN,
              "append.append_id.known_position",
              "known_position is "
                  + known
                  + ", but append ids are remembered only from "
                  + edge
                  + " on: an earlier attempt may have been committed"));
    }
    return Optional.empty();
  }

  /** Remembers an append that committed. */
  public void remember(AppendId id, Appended appended, EncodedEvents events) {
    remember(high(id.getId()), low(id.getId()), appended, events);
  }

  /** Remembers an append that committed, given the two halves of its id. */
  public void remember(long idHigh, long idLow, Appended appended, EncodedEvents events) {
    int count = (int) (appended.lastPosition() - appended.firstPosition() + 1);
    AppendRow row =
        new AppendRow(
            appended.firstPosition(),
            idHigh,
            idLow,
            count,
            events.digestHigh(),
            events.digestLow());
    log.remember(row);
    index.add(row);
  }

  private AppendOutcome answer(AppendRow row, EncodedEvents events) {
    if (!row.isUncompared()
        && (row.digestHigh() != events.digestHigh() || row.digestLow() != events.digestLow())) {
      return new Refused(
          Refusal.APPEND_ID_REUSED,
          "append.append_id.id",
          "this append id was used at position " + row.firstPosition() + " for other events");
    }
    return row.originalAnswer(log::location);
  }

  private static long high(ByteString id) {
    return longAt(id, 0);
  }

  private static long low(ByteString id) {
    return longAt(id, Long.BYTES);
  }

  private static long longAt(ByteString bytes, int offset) {
    long value = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      value = value << Byte.SIZE | (bytes.byteAt(offset + i) & 0xFF);
    }
    return value;
  }
}
