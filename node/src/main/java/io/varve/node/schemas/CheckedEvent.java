package io.varve.node.schemas;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.Intents;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.statemachine.StoredEvent;

/** The fields of a new or stored event that validation uses. */
record CheckedEvent(
    String source,
    String type,
    boolean tombstone,
    String contentType,
    ByteString data,
    ByteString metadata) {

  static CheckedEvent of(NewEvent event) {
    return new CheckedEvent(
        event.getSource(),
        event.getType(),
        event.getTombstone(),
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

  Steps newBudget() {
    return Steps.forPayload(data.size());
  }

  /** Whether every mode skips this event: a system record, or a tombstone without a payload. */
  boolean isExempt() {
    return (SystemSource.isReserved(source) && !Intents.areIn(source))
        || SystemType.isSystem(type)
        || (tombstone && data.isEmpty());
  }
}
