package io.varve.client.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventTag;
import io.varve.client.commands.EventType;
import java.time.DayOfWeek;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DeclaredTagsTest {

  @EventType
  private record Booked(
      @EventTag("guest") EventSourceId who,
      @EventTag("seat") List<Integer> seats,
      @EventTag Optional<DayOfWeek> day,
      String note) {}

  @EventType
  record Priced(@EventTag double price) {}

  private static List<String> tags(Object event) {
    return EventCodec.json(EventTypes.none()).encode("s", event).build().tags();
  }

  @Test
  void eachValueGivesOneTag() {
    Booked booked =
        new Booked(EventSourceId.of("ann"), List.of(1, 2, 1), Optional.of(DayOfWeek.MONDAY), "");

    assertThat(tags(EventWith.of(booked).tags("vip", "guest:ann")))
        .containsExactly("guest:ann", "seat:1", "seat:2", "day:MONDAY", "vip");
  }

  @Test
  void absentValuesGiveNoTag() {
    assertThat(tags(new Booked(EventSourceId.of("ann"), List.of(), Optional.empty(), "")))
        .containsExactly("guest:ann");
  }

  @Test
  void unsupportedValueIsRefused() {
    assertThatThrownBy(() -> tags(new Priced(1)))
        .isInstanceOf(EventSerializationException.class)
        .hasMessageContaining("@EventTag on 'price'");
  }

  static class Owned {
    @EventTag String owner = "ada";
  }

  @EventType
  static final class Bean extends Owned {
    @EventTag("branch")
    String city = "oslo";
  }

  @Test
  void fieldsOfAClassAndItsSuperclassGiveTags() {
    assertThat(EventCodec.json(EventTypes.none()).encode("s", new Bean()).build().tags())
        .containsExactly("branch:oslo", "owner:ada");
  }

  @EventType
  static final class Immutable {
    @EventTag final String owner;

    Immutable(String owner) {
      this.owner = owner;
    }
  }

  @Test
  void classWithoutACreatorIsRefusedWithTheRemedy() {
    assertThatThrownBy(() -> EventCodec.json(EventTypes.none()).encode("s", new Immutable("ada")))
        .hasMessageContainingAll("Immutable", "@JvmRecord", "@Jacksonized");
  }
}
