package io.varve.node.schemas;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.Intents;
import io.varve.sources.ShareRecords;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.sources.TimerRecords;
import io.varve.statemachine.StoredEvent;
import java.util.Set;

/** The fields of a new or stored event that validation uses. */
record CheckedEvent(
    String source,
    String type,
    boolean tombstone,
    String contentType,
    ByteString data,
    ByteString metadata) {
  private static final Set<String> LEASE_TYPES =
      Set.of("LeaseTaken", "LeaseRenewed", "LeaseReleased", "RunnerRunning");

  static CheckedEvent of(NewEvent event) {
    return new CheckedEvent(
        event.hasShare() ? ShareRecords.SOURCES : TimerRecords.sourceOf(event),
        event.getType(),
        event.getTombstone() || event.getTimer().hasCancel(),
        event.getContentType(),
        event.getData(),
        event.getMetadata());
  }

  static CheckedEvent of(StoredEvent event) {
    return new CheckedEvent(
        event.source(),
        event.type(),
        event.tombstone(),
        event.contentType(),
        event.data(),
        event.metadata());
  }

  /** Its payload is a number, so that it cannot carry unchecked data. */
  private boolean isLease() {
    return source.startsWith(SystemSource.LEASES)
        && LEASE_TYPES.contains(type)
        && data.size() <= 10;
  }

  Steps newBudget() {
    return Steps.forPayload(data.size());
  }

  /**
   * Whether every mode skips this event: a system record, a projection's lease, or a tombstone
   * without a payload.
   */
  boolean isExempt() {
    return (SystemSource.isReserved(source) && !Intents.areIn(source))
        || SystemType.isSystem(type)
        || isLease()
        || (tombstone && data.isEmpty());
  }
}
