package io.varve.node.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.varve.proto.v1.EventBatch;
import io.varve.statemachine.StoredEvent;
import java.util.List;

/**
 * Puts stored events into messages as their encoded form. Only the receiver of such a message sees
 * them as its events: here they are unknown fields, which nothing decodes or encodes again.
 */
public final class Events {

  private Events() {}

  /** What a message needs, as its unknown fields, to have these events in a field. */
  public static UnknownFieldSet asField(int number, List<StoredEvent> events) {
    UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
    events.forEach(event -> field.addLengthDelimited(event.message()));
    return UnknownFieldSet.newBuilder().addField(number, field.build()).build();
  }

  /** The same for a field that has an {@link EventBatch} of them, which is encoded in one piece. */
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
