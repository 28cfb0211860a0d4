package io.varve.client.internal.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnknownFieldSet;
import io.varve.client.internal.transport.Convert;
import io.varve.proto.v1.EventBatch;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.SubscribeResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the custom parser with the generated parser and {@link Convert}. */
class SubscribeMessageTest {
  private static final UnknownFieldSet UNKNOWN =
      UnknownFieldSet.newBuilder()
          .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private final Random random = new Random(31);

  /** Sets random fields, from so few values that adjacent events often share one. */
  private RecordedEvent event() {
    RecordedEvent.Builder event = RecordedEvent.newBuilder();
    for (FieldDescriptor field : RecordedEvent.getDescriptor().getFields()) {
      for (int times = random.nextInt(3); times > 0; times--) {
        if (field.isRepeated()) {
          event.addRepeatedField(field, value(field));
        } else {
          event.setField(field, value(field));
        }
      }
    }
    return (random.nextInt(5) == 0 ? event.setUnknownFields(UNKNOWN) : event).build();
  }

  private Object value(FieldDescriptor field) {
    int which = random.nextInt(4);
    String text = List.of("", "é", "éé", field.getName().repeat(40)).get(which);
    return switch (field.getJavaType()) {
      case LONG -> (1L << (20 * which)) - 1;
      case BOOLEAN -> random.nextBoolean();
      case STRING -> text;
      case BYTE_STRING -> ByteString.copyFromUtf8(text);
      case MESSAGE -> Timestamp.newBuilder().setSeconds(which - 1).setNanos(which / 2).build();
      default -> throw new AssertionError(field + " has a new type");
    };
  }

  @Test
  void parsesSameEventsAsGeneratedParser() throws IOException {
    for (int i = 0; i < 500; i++) {
      List<RecordedEvent> events = Stream.generate(this::event).limit(i % 8).toList();
      SubscribeResponse envelope =
          SubscribeResponse.newBuilder()
              .setLogIdentity(ByteString.copyFromUtf8("log"))
              .setBatch(EventBatch.getDefaultInstance())
              .setUnknownFields(UNKNOWN)
              .build();
      EventBatch.Builder batch =
          EventBatch.newBuilder().addAllEvents(events).setUnknownFields(UNKNOWN);

      assertThat(
              SubscribeMessage.parse(
                  new EventResponses(envelope.toBuilder().setBatch(batch).build().toByteArray())))
          .isEqualTo(new SubscribeMessage(envelope, events.stream().map(Convert::event).toList()));
    }
  }

  @Test
  void preservesCaughtUpMessage() throws IOException {
    SubscribeResponse.Builder notice = SubscribeResponse.newBuilder();
    notice.getCaughtUpBuilder().setPosition(7);

    assertThat(SubscribeMessage.parse(new EventResponses(notice.build().toByteArray())))
        .isEqualTo(new SubscribeMessage(notice.build(), List.of()));
  }

  @Test
  void rejectsMessageTruncatedAtAnyByte() {
    RecordedEvent event = event();
    SubscribeResponse.Builder response = SubscribeResponse.newBuilder();
    response.getBatchBuilder().addEvents(event).addEvents(event);
    byte[] bytes = response.build().toByteArray();

    for (int length = 1; length < bytes.length; length++) {
      InputStream cut = new ByteArrayInputStream(bytes, 0, length);

      assertThatThrownBy(() -> SubscribeMessage.METHOD.parseResponse(cut))
          .hasMessage("INTERNAL: a response is malformed");
    }
  }
}
