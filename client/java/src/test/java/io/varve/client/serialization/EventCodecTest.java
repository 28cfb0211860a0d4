package io.varve.client.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.commands.EventType;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class EventCodecTest {

  @EventType("Moved")
  record MovedV1(String to) {}

  @EventType(value = "Moved", generation = 2)
  record Moved(String street, String city) {}

  @EventType
  record Named(String name) {}

  record NoEvent() {}

  private static final EventTypes TYPES =
      EventTypes.builder()
          .add(Named.class)
          .upcast(MovedV1.class, Moved.class, old -> new Moved(old.to(), "Bonn"))
          .build();

  private final EventCodec codec = EventCodec.json(TYPES);

  private static NewEvent.Builder foreign(String type, String data) {
    return NewEvent.builder("s", type).data(data);
  }

  private DecodedEvent decode(NewEvent.Builder event) {
    return codec.decode(Events.recorded(event.build()));
  }

  private static DecodedEvent.Reason reason(DecodedEvent decoded) {
    assertThat(decoded).isInstanceOf(DecodedEvent.Unknown.class);
    return ((DecodedEvent.Unknown) decoded).reason();
  }

  @Test
  void eventRoundTrips() {
    NewEvent event = codec.encode("person-1", new Named("Ada")).build();
    assertThat(event.source()).isEqualTo("person-1");
    assertThat(event.type()).isEqualTo("Named");
    assertThat(event.contentType()).isEqualTo("application/json");
    assertThat(event.data().toUtf8()).isEqualTo("{\"name\":\"Ada\"}");
    Event recorded = Events.recorded(event);
    DecodedEvent decoded = codec.decode(recorded);
    assertThat(decoded).isEqualTo(new DecodedEvent.Known(recorded, new Named("Ada")));
    assertThat(decoded.as(Named.class)).contains(new Named("Ada"));
    assertThat(decoded.as(Moved.class)).isEmpty();
  }

  @Test
  void generationIsStoredInMetadataOnlyAboveOne() {
    assertThat(codec.encode("s", new MovedV1("x")).build().metadata().isEmpty()).isTrue();
    NewEvent second = codec.encode("s", new Moved("x", "y")).build();
    assertThat(second.type()).isEqualTo("Moved");
    assertThat(second.metadata().toUtf8()).isEqualTo("{\"eventGeneration\":2}");
  }

  @Test
  void applicationMetadataIsMergedWithGeneration() {
    NewEvent event = codec.encode("s", new Moved("x", "y"), Map.of("correlation", "c\"1")).build();
    assertThat(event.metadata().toUtf8())
        .isEqualTo("{\"eventGeneration\":2,\"correlation\":\"c\\\"1\"}");
    assertThat(codec.decode(Events.recorded(event)).as(Moved.class)).contains(new Moved("x", "y"));
    assertThatThrownBy(() -> codec.encode("s", new Named(""), Map.of("eventGeneration", "3")))
        .hasMessageContaining("eventGeneration");
  }

  @Test
  void olderGenerationIsUpcast() {
    DecodedEvent decoded = decode(codec.encode("s", new MovedV1("Markt 1")));
    assertThat(decoded.as(Moved.class)).contains(new Moved("Markt 1", "Bonn"));
  }

  @Test
  void metadataWithoutGenerationMeansGenerationOne() {
    for (String metadata :
        new String[] {"", "plain", "[1]", "{\"a\":{\"eventGeneration\":9}}", "{"}) {
      assertThat(decode(foreign("Moved", "{\"to\":\"x\"}").metadata(metadata)).as(Moved.class))
          .as(metadata)
          .contains(new Moved("x", "Bonn"));
    }
  }

  @Test
  void invalidGenerationFailsDecoding() {
    for (String generation : new String[] {"0", "-1", "\"2\"", "1.5", "null", "99999999999"}) {
      assertThatThrownBy(() ->
              decode(
                  foreign("Moved", "{\"to\":\"x\"}")
                      .metadata("{\"eventGeneration\":" + generation + "}")))
          .as(generation)
          .isInstanceOf(EventSerializationException.class)
          .hasMessageContaining("position 7");
    }
  }

  @Test
  void unknownEventTypeIsDeliveredRaw() {
    NewEvent event = foreign("Other", "not even JSON").build();
    DecodedEvent decoded = codec.decode(Events.recorded(event));
    assertThat(reason(decoded)).isEqualTo(DecodedEvent.Reason.TYPE_NOT_REGISTERED);
    assertThat(decoded.event().data().toUtf8()).isEqualTo("not even JSON");
  }

  @Test
  void newerGenerationIsDeliveredRaw() {
    assertThat(
            reason(decode(foreign("Moved", "{\"lat\":50.7}").metadata("{\"eventGeneration\":3}"))))
        .isEqualTo(DecodedEvent.Reason.GENERATION_NOT_REGISTERED);
  }

  private static NewEvent.Builder ofThirdGeneration() {
    return foreign("Moved", "{\"lat\":50.7}").metadata("{\"eventGeneration\":3}");
  }

  @Test
  void decodeOrThrowFailsOnNewerGeneration() {
    for (NewEvent.Builder event :
        List.of(ofThirdGeneration(), ofThirdGeneration().contentType("application/cbor"))) {
      assertThatThrownBy(() -> codec.decodeOrThrow(Events.recorded(event.build())))
          .isInstanceOfSatisfying(
              NewerEventException.class,
              e ->
                  assertThat(List.of(e.type(), e.generation(), e.newestKnown(), e.position()))
                      .containsExactly("Moved", 3, 2, 7L))
          .hasMessage(
              "event type 'Moved' has generation 3 at position 7 (source 's', version 3), and the"
                  + " newest that this program knows is 2: deploy the program that knows it, or"
                  + " register a handler for newer events with EventTypes.Builder.readNewer");
    }
  }

  @Test
  void decodeOrThrowMatchesDecodeForKnownUnknownAndTombstone() {
    EventCodec second = EventCodec.json(EventTypes.of(Moved.class, Named.class));
    for (NewEvent event :
        List.of(
            codec.encode("s", new Moved("x", "y")).build(),
            foreign("Other", "").metadata("{\"eventGeneration\":3}").build(),
            NewEvent.builder("s", "Moved").key("k").tombstone(true).build())) {
      Event recorded = Events.recorded(event);
      assertThat(second.decodeOrThrow(recorded)).isEqualTo(second.decode(recorded));
    }
  }

  private static Stream<Arguments> ofKnownTypeAndUnreadable() {
    return Stream.of(
        Arguments.of(foreign("Moved", "{}"), "its generation 1 is not registered"),
        Arguments.of(
            foreign("Moved", "x").metadata("{\"eventGeneration\":2}").contentType("a/b+cbor"),
            "no serializer reads 'a/b+cbor'"),
        Arguments.of(
            foreign("Moved", "").key("k").tombstone(true), "a tombstone without a payload"));
  }

  @ParameterizedTest
  @MethodSource("ofKnownTypeAndUnreadable")
  void unreadableKnownTypeFailsUnlessLenientOrHandledByReadOthers(
      NewEvent.Builder written, String why) {
    Event event = Events.recorded(written.build());
    EventCodec second = EventCodec.json(EventTypes.of(Moved.class));
    assertThatThrownBy(() -> second.value(event))
        .hasMessageContaining("Moved at position 7")
        .hasMessageContaining(why);
    if (!event.tombstone()) {
      assertThatThrownBy(() -> second.decodeOrThrow(event)).hasMessageContaining(why);
    }
    assertThat(second.lenient().value(event)).isEmpty();
    for (Optional<Moved> converted :
        List.of(Optional.of(new Moved("a", "b")), Optional.<Moved>empty())) {
      EventTypes types = EventTypes.builder().readOthers(Moved.class, raw -> converted).build();
      assertThat(EventCodec.json(types).value(event)).isEqualTo(converted);
    }
  }

  @Test
  void conversionToUnregisteredClassThrows() {
    DecodedEvent raw =
        EventCodec.json(EventTypes.none()).decode(Events.recorded(foreign("Named", "{}").build()));
    assertThatThrownBy(() -> raw.as(Named.class))
        .hasMessageContaining(Named.class.getName() + ", which is not registered");
    assertThat(raw.as(Moved.class)).isEmpty();
  }

  @Test
  void encodingUnregisteredGenerationIsRejected() {
    assertThatThrownBy(
            () -> EventCodec.json(EventTypes.of(Moved.class)).encode("s", new MovedV1("x")))
        .hasMessageContaining("generation 1 is not registered");
  }

  private static EventCodec reading(EventTypes.NewerReader<Moved> newer) {
    return EventCodec.json(
        EventTypes.builder()
            .upcast(MovedV1.class, Moved.class, old -> new Moved(old.to(), "Bonn"))
            .readNewer(Moved.class, newer)
            .build());
  }

  @Test
  void readNewerConvertsNewerGeneration() {
    Event event = Events.recorded(ofThirdGeneration().contentType("application/cbor").build());
    EventCodec reading =
        reading(newer -> Optional.of(new Moved(newer.data().toUtf8(), "position 7")));
    DecodedEvent read = new DecodedEvent.Known(event, new Moved("{\"lat\":50.7}", "position 7"));
    assertThat(reading.decode(event)).isEqualTo(read);
    assertThat(reading.decodeOrThrow(event)).isEqualTo(read);
    Event second = Events.recorded(codec.encode("s", new Moved("x", "y")).build());
    assertThat(reading.decode(second).as(Moved.class)).contains(new Moved("x", "y"));
  }

  @Test
  void newerGenerationStaysRawIfReadNewerReturnsEmpty() {
    Event event = Events.recorded(ofThirdGeneration().build());
    assertThat(reading(newer -> Optional.empty()).decodeOrThrow(event))
        .isEqualTo(new DecodedEvent.Unknown(event, DecodedEvent.Reason.GENERATION_NOT_REGISTERED));
  }

  @Test
  @SuppressWarnings("NullOptional") // simulates a faulty reader
  void readNewerFailureIdentifiesEvent() {
    Event event = Events.recorded(ofThirdGeneration().build());
    assertThatThrownBy(() -> reading(newer -> null).decode(event))
        .isInstanceOf(EventSerializationException.class)
        .hasMessageContaining("Moved at position 7")
        .hasMessageContaining("the reader of newer events returned null");
    IOException cause = new IOException("no map");
    assertThatThrownBy(() ->
            reading(
                    newer -> {
                      throw cause;
                    })
                .decodeOrThrow(event))
        .isInstanceOf(EventSerializationException.class)
        .hasMessageContaining("no map")
        .hasCause(cause);
  }

  @Test
  void nonJsonContentTypeIsDeliveredRaw() {
    assertThat(reason(decode(foreign("Named", "x").contentType("application/cbor"))))
        .isEqualTo(DecodedEvent.Reason.CONTENT_TYPE_NOT_READ);
    for (String same :
        new String[] {
          "",
          "application/json; charset=utf-8",
          "Application/JSON",
          "text/json",
          "application/vnd.shop+JSON; v=2"
        }) {
      assertThat(decode(foreign("Named", "{\"name\":\"a\"}").contentType(same)).as(Named.class))
          .as(same)
          .contains(new Named("a"));
    }
  }

  @Test
  void tombstoneWithoutAPayloadIsDeliveredRaw() {
    assertThat(reason(decode(NewEvent.builder("s", "Named").key("k").tombstone(true))))
        .isEqualTo(DecodedEvent.Reason.TOMBSTONE);
  }

  @Test
  void malformedPayloadErrorIdentifiesEvent() {
    for (String data : new String[] {"{\"name\":[]}", "{", "", "null"}) {
      assertThatThrownBy(() -> decode(foreign("Named", data)))
          .as(data)
          .isInstanceOf(EventSerializationException.class)
          .hasMessageContaining("Named at position 7")
          .hasMessageContaining("source 's'");
    }
  }

  @Test
  void encodingUnannotatedClassIsRejected() {
    assertThatThrownBy(() -> codec.encode("s", new NoEvent()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(NoEvent.class.getName());
  }

  // ---- another serializer ----

  /** Serializes only the name, as plain text. */
  private static final class PlainText implements EventSerializer {
    @Override
    public String contentType() {
      return "text/plain";
    }

    @Override
    public Bytes serialize(Object event) {
      return Bytes.utf8(((Named) event).name());
    }

    @Override
    public <T> T deserialize(Bytes data, Class<T> type) {
      return type.cast(new Named(data.toUtf8()));
    }
  }

  @Test
  void customSerializerWritesAndFallbackReadsOlderEvents() {
    EventCodec plain = EventCodec.of(TYPES, new PlainText(), JsonEventSerializer.standard());
    NewEvent written = plain.encode("s", new Named("Ada")).build();
    assertThat(written.contentType()).isEqualTo("text/plain");
    assertThat(written.data().toUtf8()).isEqualTo("Ada");
    assertThat(plain.decode(Events.recorded(written)).as(Named.class)).contains(new Named("Ada"));
    NewEvent earlier = codec.encode("s", new Named("Bob")).build();
    assertThat(plain.decode(Events.recorded(earlier)).as(Named.class)).contains(new Named("Bob"));
  }

  @Test
  void serializerExceptionIsWrappedAsCause() {
    EventCodec plain = EventCodec.of(TYPES, new PlainText());
    assertThatThrownBy(() -> plain.encode("s", new Moved("a", "b")))
        .isInstanceOf(EventSerializationException.class)
        .hasMessageContaining(Moved.class.getName())
        .hasCauseInstanceOf(ClassCastException.class);
  }

  @Test
  void twoSerializersOfOneContentTypeAreRefused() {
    assertThatThrownBy(() -> EventCodec.of(TYPES, new PlainText(), new PlainText()))
        .hasMessageContaining("text/plain");
  }
}
