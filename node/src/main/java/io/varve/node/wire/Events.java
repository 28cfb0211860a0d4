package io.varve.node.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.varve.proto.v1.EventBatch;
import io.varve.statemachine.StoredEvent;
import java.util.List;

/**
 * Embeds encoded events in messages as unknown fields, to avoid decoding and re-encoding them. The
 * receiver parses them as ordinary fields.
 */
public final class Events {

  private Events() {}

  /** Encodes events as the repeated field with the given number. */
  public static UnknownFieldSet asField(int number, List<StoredEvent> events) {
    return encodedAsField(number, events.stream().map(StoredEvent::message).toList());
  }

  /** Like {@link #asField}, for encoded events. */
  public static UnknownFieldSet encodedAsField(int number, List<ByteString> events) {
    UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
    events.forEach(field::addLengthDelimited);
    return UnknownFieldSet.newBuilder().addField(number, field.build()).build();
  }

  /** Encodes events as one {@link EventBatch} in the field with the given number. */
  public static UnknownFieldSet asBatch(int number, List<StoredEvent> events) {
    ByteString batch = StoredEvent.messageOf(EventBatch.EVENTS_FIELD_NUMBER, events);
    return UnknownFieldSet.newBuilder()
        .addField(number, UnknownFieldSet.Field.newBuilder().addLengthDelimited(batch).build())
        .build();
  }

  /** How many events were put into a message's field. */
  public static int count(Message message, int number) {
    return message.getUnknownFields().getField(number).getLengthDelimitedList().size();
  }
}
