package io.varve.node.purge;

import com.google.protobuf.ByteString;
import io.varve.node.records.RawRecord;
import io.varve.node.records.SystemRecords;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import java.time.Instant;
import java.util.Optional;

/** Reads erasures, drops and purge requests from the default log. Thread-safe. */
final class PurgeRecords {
  private static final ByteString AUTOMATIC = ByteString.copyFromUtf8("{\"automatic\":true}");

  /** Not decoded: scheduling needs only their times. */
  private static final SystemRecords<RawRecord> ERASURES = SystemRecords.raw(SystemSource.ERASURES);

  private static final SystemRecords<RawRecord> REQUESTS = SystemRecords.raw(SystemSource.PURGES);

  record Request(long position, Instant recorded, boolean automatic) {}

  private final LogReader log;

  PurgeRecords(LogReader defaultLog) {
    this.log = defaultLog;
  }

  /** The position of the newest erasure or drop; 0 = none. */
  long newestErasure() {
    return log.newest(SystemSource.ERASURES.source()).lastPosition();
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
    return REQUESTS
        .last(log)
        .map(last -> new Request(last.position(), last.recorded(), last.data().equals(AUTOMATIC)))
        .orElse(new Request(0, Instant.EPOCH, false));
  }

  /**
   * The event that asks the members to purge: in turn if it is automatic, otherwise at once.
   * Version 0.3 always purges at once.
   */
  static NewEvent request(boolean automatic) {
    return REQUESTS.event("PurgeAsked").setData(automatic ? AUTOMATIC : ByteString.EMPTY).build();
  }

  /** The time of the first erasure or drop after a position. */
  Optional<Instant> firstErasureAfter(long position) {
    return ERASURES.firstAfter(log, position).map(RawRecord::recorded);
  }
}
