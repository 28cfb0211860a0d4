package io.varve.node.purge;

import com.google.protobuf.ByteString;
import io.varve.node.removal.ErasureRecord;
import io.varve.proto.v1.NewEvent;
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
  private static final ByteString AUTOMATIC = ByteString.copyFromUtf8("{\"automatic\":true}");

  record Request(long position, Instant recorded, boolean automatic) {}

  private final LogReader log;

  Ledger(LogReader defaultLog) {
    this.log = defaultLog;
  }

  /** The position of the newest erasure or drop; 0 = none. */
  long newestErasure() {
    return log.newest(OwnSource.ERASURES.source()).lastPosition();
  }

  /**
   * The position of the newest request to purge at once; 0 if none, or an automatic one follows.
   */
  long newestRequest() {
    Request request = lastRequest();
    return request.automatic() ? 0 : request.position();
  }

  /** The newest request of either kind; its position is 0 if there is none. */
  Request lastRequest() {
    long position = log.newest(OwnSource.PURGES.source()).lastPosition();
    return position > 0 && log.event(position) instanceof StoredEvent event
        ? new Request(position, recorded(event), event.data().equals(AUTOMATIC))
        : new Request(position, Instant.EPOCH, false);
  }

  /** The event that asks the members to purge in turn. Older releases purge at once. */
  static NewEvent automaticRequest() {
    return ErasureRecord.purgeRequest().toBuilder().setData(AUTOMATIC).build();
  }

  private static Instant recorded(StoredEvent event) {
    return Instant.EPOCH.plus(event.recordedMicros(), ChronoUnit.MICROS);
  }

  /** When the first erasure or drop after a position was; empty = there is none. */
  Optional<Instant> firstErasureAfter(long position) {
    try (EventCursor records = after(position)) {
      return records.next().map(Ledger::recorded);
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
