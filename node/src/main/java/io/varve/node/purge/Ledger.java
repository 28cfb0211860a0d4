package io.varve.node.purge;

import io.varve.node.removal.ErasureRecord;
import io.varve.sources.OwnSource;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.Consumer;

/** What the default log records of erasures, drops and requests to purge. Thread-safe. */
final class Ledger {
  private final LogReader log;

  Ledger(LogReader defaultLog) {
    this.log = defaultLog;
  }

  /** The position of the newest erasure or drop; 0 = none. */
  long newestErasure() {
    return log.newest(OwnSource.ERASURES.source()).lastPosition();
  }

  /** That of the newest request; 0 = none. */
  long newestRequest() {
    return log.newest(OwnSource.PURGES.source()).lastPosition();
  }

  /** When the first erasure or drop after a position was; empty = there is none. */
  Optional<Instant> firstErasureAfter(long position) {
    try (EventCursor records = after(position)) {
      return records
          .next()
          .map(event -> Instant.EPOCH.plus(event.recordedMicros(), ChronoUnit.MICROS));
    }
  }

  /** Visits the records after a position. */
  void forEachAfter(long position, Consumer<ErasureRecord> action) {
    try (EventCursor records = after(position)) {
      for (Optional<StoredEvent> next = records.next(); next.isPresent(); next = records.next()) {
        ErasureRecord.parse(next.get().type(), next.get().data()).ifPresent(action);
      }
    }
  }

  private EventCursor after(long position) {
    String source = OwnSource.ERASURES.source();
    return log.source(
        source, log.versionAt(source, position + 1, Direction.FORWARD), Direction.FORWARD);
  }
}
