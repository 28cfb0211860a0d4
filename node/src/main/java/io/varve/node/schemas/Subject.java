package io.varve.node.schemas;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.Intents;
import io.varve.sources.OwnSource;
import io.varve.sources.OwnType;
import io.varve.statemachine.StoredEvent;

/** The fields of a new or stored event that validation uses. */
record Subject(
    String source,
    String type,
    boolean tombstone,
    String contentType,
    ByteString data,
    ByteString metadata) {

  static Subject of(NewEvent event) {
    return new Subject(
        event.getSource(),
        event.getType(),
        event.getTombstone(),
        event.getContentType(),
        event.getData(),
        event.getMetadata());
  }

  static Subject of(StoredEvent event) {
    return new Subject(
        event.source(),
        event.type(),
        event.tombstone(),
        event.contentType(),
        event.data(),
        event.metadata());
  }

  /** Whether every mode skips this event: a system record, or a tombstone without a payload. */
  boolean isExempt() {
    return (OwnSource.isReserved(source) && !Intents.areIn(source))
        || OwnType.isOwn(type)
        || (tombstone && data.isEmpty());
  }
}
