package io.varve.client.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.NewEvent;
import io.varve.client.commands.EventType;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FormerNamesTest {

  sealed interface Billing {}

  @EventType("Paid")
  record PaidV1(int euros) {}

  @EventType(value = "Paid", generation = 2, formerly = "Settled")
  record Paid(long cents) implements Billing {}

  @EventType
  record Corrected(Billing original) {}

  @EventType
  record Settled() {}

  private static final EventTypes TYPES =
      EventTypes.builder()
          .upcast(PaidV1.class, Paid.class, old -> new Paid(old.euros() * 100L))
          .add(Corrected.class)
          .build();
  private static final EventCodec CODEC = EventCodec.json(TYPES);

  private static Event stored(String type, int generation, String data) {
    return NewEvent.builder("s", type)
        .data(data)
        .metadata(GenerationMetadata.write(generation, Map.of()))
        .build()
        .recordedAt(1, 1, Instant.EPOCH);
  }

  @Test
  void formerNameSharesGenerationsAndUpcasters() {
    assertThat(CODEC.value(stored("Settled", 1, "{\"euros\":2}"))).contains(new Paid(200));
    assertThat(CODEC.value(stored("Settled", 2, "{\"cents\":2}"))).contains(new Paid(2));
    assertThatThrownBy(() -> CODEC.value(stored("Settled", 3, "{}")))
        .isInstanceOf(NewerEventException.class);
    assertThat(CODEC.encode("s", new Paid(1)).build().type()).isEqualTo("Paid");
  }

  @Test
  void nestedEventIsReadUnderItsFormerNameAndWrittenUnderTheCurrentOne() {
    String json = "{\"original\":{\"@type\":\"Settled\",\"cents\":2}}";
    Corrected corrected = new Corrected(new Paid(2));

    assertThat(CODEC.value(stored("Corrected", 1, json))).contains(corrected);
    assertThat(CODEC.encode("s", corrected).build().data().toUtf8())
        .isEqualTo(json.replace("Settled", "Paid"));
  }

  @Test
  void filtersSelectAndExcludeAllNames() {
    assertThat(TYPES.withFormerNames(Filter.types("Settled", "Other").under("a/")))
        .isEqualTo(Filter.types("Settled", "Other", "Paid").under("a/"));
    assertThat(TYPES.withFormerNames(Filter.anyEvent().except("Paid")))
        .isEqualTo(Filter.anyEvent().except("Paid", "Settled"));
  }

  @Test
  void ambiguousNamesAreRefused() {
    assertThatThrownBy(() -> EventTypes.of(Paid.class, Settled.class))
        .hasMessageContaining("a class still has it");
    assertThatThrownBy(() -> CODEC.encode("s", new Settled()))
        .hasMessageContaining("a class still has it");
    assertThatThrownBy(
            () -> EventTypes.builder().add(Paid.class).formerly(Corrected.class, "Settled"))
        .hasMessageContaining("of both 'Paid' and 'Corrected'");
    assertThatThrownBy(() -> TYPES.ignoring("Settled")).hasMessageContaining("cannot be ignored");
  }
}
