package io.varve.node.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.varve.proto.v1.EventBatch;
import io.varve.proto.v1.RecordedEvent;
import io.varve.statemachine.StoredEvent;
import java.util.List;

/** Stored events as messages. */
public final class Events {

  private Events() {}

  /** An event as the API shows it. */
  public static RecordedEvent message(StoredEvent event) {
    RecordedEvent.Builder message =
        RecordedEvent.newBuilder()
            .setPosition(event.position())
            .setSource(event.source())
            .setVersion(event.version())
            .setType(event.type())
            .setSourceType(event.sourceType())
            .setStreamType(event.streamType())
            .setStreamId(event.streamId())
            .addAllTags(event.tags())
            .setKey(event.key())
            .setTombstone(event.tombstone())
            .setData(event.data())
            .setContentType(event.contentType())
            .setMetadata(event.metadata())
            .setRecorded(Timestamps.ofMicros(event.recordedMicros()))
            .setId(event.id())
            .setClientId(event.clientId())
            .setBufferId(event.bufferId())
            .setClientSequence(event.clientSequence());
    event.occurred().ifPresent(message::setOccurred);
    return message.build();
  }

  /** A batch of events that are encoded already. Only its receiver sees them as its events. */
  public static EventBatch batchOfEncoded(List<ByteString> events) {
    UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
    events.forEach(field::addLengthDelimited);
    return EventBatch.newBuilder()
        .setUnknownFields(
            UnknownFieldSet.newBuilder()
                .addField(EventBatch.EVENTS_FIELD_NUMBER, field.build())
                .build())
        .build();
  }

  /** How many events the receiver of a batch gets. */
  public static int count(EventBatch batch) {
    return batch.getEventsCount()
        + batch
            .getUnknownFields()
            .getField(EventBatch.EVENTS_FIELD_NUMBER)
            .getLengthDelimitedList()
            .size();
  }
}
