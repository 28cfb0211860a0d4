package io.varve.client.commands;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.serialization.DeclaredTag;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.testing.logging.LogCapture;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Declarations that no longer fit the stored events are noticed. */
class OutgrownDeclarationsTest extends CommandTest {
  @EventType("Outgrown.Addressed")
  record AddressedV1(@EventTag String customer, @EventTag String city) {}

  @EventType(value = "Outgrown.Addressed", generation = 2, dropsTags = "city")
  record AddressedV2(String customer) {}

  @EventType(value = "Outgrown.Addressed", generation = 3)
  record AddressedV3(String customer) {}

  @Test
  void generationThatOmitsATagIsWarnedOfUnlessItDropsIt() {
    try (LogCapture logged = LogCapture.ofCurrentThread()) {
      EventTypes.builder()
          .upcast(AddressedV1.class, AddressedV2.class, old -> new AddressedV2(old.customer))
          .upcast(AddressedV2.class, AddressedV3.class, old -> new AddressedV3(old.customer))
          .build();

      assertThat(logged.lines())
          .singleElement()
          .asString()
          .contains("AddressedV2 omits the tags [customer]", "dropsTags");
    }
  }

  @EventType("Outgrown.Registered")
  record Registered(@EventTag String email) {}

  @EventType("Outgrown.Invited")
  record Invited(@EventTag Optional<String> email) {}

  private List<String> warningsOfLoads(Class<?> type, NewEvent.Builder oldest) {
    client.append(oldest.build()).orThrow();
    Aggregate<Boolean> taken = Aggregate.of(type, () -> false, (before, event) -> true);
    DeclaredTag<String> email = DeclaredTag.of(type, "email", String.class);
    try (LogCapture logged = LogCapture.ofCurrentThread()) {
      commands.load(taken, email.filter("ada"));
      commands.load(taken, email.filter("bob"));
      return logged.lines();
    }
  }

  @Test
  void loadByATagThatTheOldestEventLacksWarnsOnce() {
    NewEvent.Builder untagged =
        NewEvent.builder("user/1", "Outgrown.Registered").data("{\"email\":\"ada\"}");

    assertThat(warningsOfLoads(Registered.class, untagged))
        .singleElement()
        .asString()
        .contains("'email'", "Outgrown.Registered", "field index");
  }

  @Test
  void oldestEventWithoutAValueNeedsNoTag() {
    assertThat(
            warningsOfLoads(
                Invited.class, NewEvent.builder("user/2", "Outgrown.Invited").data("{}")))
        .isEmpty();
  }

  @JsonIgnoreProperties("note")
  record Line(long amount) {}

  @EventType("Outgrown.Billed")
  record Billed(List<Line> lines) {}

  private static Event billed(String more, Instant recorded) {
    return NewEvent.builder("invoice/1", "Outgrown.Billed")
        .data("{\"lines\":[{\"amount\":100," + more + "}]}")
        .build()
        .recordedAt(7, 1, recorded);
  }

  @Test
  void droppedPropertyOfANewEventWarnsOnce() {
    EventCodec codec = EventCodec.json(EventTypes.of(Billed.class));
    Instant later = Instant.now().plusSeconds(1);
    try (LogCapture logged = LogCapture.ofCurrentThread()) {
      codec.value(billed("\"discount\":30", Instant.EPOCH));
      codec.value(billed("\"discount\":null", later));
      codec.value(billed("\"note\":\"unneeded\"", later));
      assertThat(logged.lines()).isEmpty();

      for (int i = 0; i < 2; i++) {
        assertThat(codec.value(billed("\"discount\":30", later)))
            .contains(new Billed(List.of(new Line(100))));
      }

      assertThat(logged.lines())
          .singleElement()
          .asString()
          .contains("$Line", "'discount'", "position 7");
    }
  }
}
