package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.transport.Convert;
import java.lang.reflect.RecordComponent;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Fails if a new event field is missing from a copy method or a serialized form. */
class EventFieldsTest {
  private static final NewEvent FULL =
      new NewEvent(
          "s",
          "T",
          "st",
          "mt",
          "mi",
          List.of("t"),
          "k",
          true,
          Bytes.utf8("1"),
          "application/json",
          Bytes.utf8("{}"),
          Optional.of(Instant.EPOCH),
          "id");

  @Test
  void sampleEventSetsEveryField() throws ReflectiveOperationException {
    NewEvent bare = NewEvent.builder("", "").build();
    for (RecordComponent field : NewEvent.class.getRecordComponents()) {
      assertThat(field.getAccessor().invoke(FULL))
          .as(field.getName())
          .isNotEqualTo(field.getAccessor().invoke(bare));
    }
  }

  @Test
  void copiesAndEncodingsPreserveEveryField() {
    Event recorded = FULL.recordedAt(3, 2, Instant.EPOCH, "c", "b", 1);

    assertThat(FULL.toBuilder().build()).isEqualTo(FULL);
    assertThat(recorded.toNewEvent()).isEqualTo(FULL);
    assertThat(EventJson.read(EventJson.writeExactly(FULL))).isEqualTo(FULL);
    assertThat(EventJson.read(EventJson.writeExactly(recorded))).isEqualTo(FULL);
    assertThat(Convert.event(FULL).getAllFields())
        .hasSameSizeAs(NewEvent.class.getRecordComponents());
  }
}
