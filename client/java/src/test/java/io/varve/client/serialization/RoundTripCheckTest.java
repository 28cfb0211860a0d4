package io.varve.client.serialization;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Every value in an event either survives a round trip, or is rejected before it is appended. */
@Tag("integration")
class RoundTripCheckTest {

  enum Size {
    SMALL,
    LARGE {
      @Override
      public String toString() {
        return "L";
      }
    }
  }

  sealed interface Part permits Leaf, Branch {}

  @TypeName("leaf")
  record Leaf(double weight, BigDecimal price, Optional<Size> size) implements Part {}

  @TypeName("branch")
  record Branch(List<Part> parts) implements Part {}

  @EventType
  @SuppressWarnings("ArrayRecordComponent")
  record Everything(
      byte tiny,
      short small,
      int medium,
      long large,
      float single,
      double real,
      char letter,
      boolean flag,
      @Nullable String text,
      BigInteger huge,
      BigDecimal amount,
      UUID id,
      EventSourceId source,
      Instant at,
      Duration took,
      LocalDate day,
      LocalTime time,
      OffsetDateTime offset,
      ZonedDateTime zoned,
      Period period,
      OptionalLong maybe,
      byte[] bytes,
      double[] reals,
      Set<String> names,
      Map<String, Optional<Long>> counts,
      Map<LocalDate, Part> parts) {}

  private static final EventCodec CODEC = EventCodec.json(EventTypes.of(Everything.class));

  @Tag("extended")
  @Test
  void randomValuesRoundTrip() {
    for (int seed = 0; seed < 3_000; seed++) {
      Everything written = everything(new Random(seed));
      Everything read =
          CODEC
              .decodeOrThrow(Events.recorded(CODEC.encode("s", written).build()))
              .as(Everything.class)
              .orElseThrow();
      for (Field field : InstanceFields.of(Everything.class)) {
        assertThat(
                Objects.deepEquals(
                    InstanceFields.value(field, read), InstanceFields.value(field, written)))
            .as("seed %d: %s", seed, field.getName())
            .isTrue();
      }
    }
  }

  private static Everything everything(Random random) {
    Instant at =
        Instant.ofEpochSecond(
            random.nextLong(-100_000_000_000L, 400_000_000_000L), random.nextInt(1_000_000_000));
    ZonedDateTime zoned =
        at.atZone(
            ZoneId.of(
                List.of("Europe/Berlin", "Asia/Kathmandu", "UTC", "-03:30")
                    .get(random.nextInt(4))));
    byte[] bytes = new byte[random.nextInt(5)];
    random.nextBytes(bytes);
    return new Everything(
        (byte) random.nextInt(),
        (short) random.nextInt(),
        random.nextInt(),
        random.nextLong(),
        Float.intBitsToFloat(random.nextInt()),
        real(random),
        (char) random.nextInt(),
        random.nextBoolean(),
        random.nextBoolean() ? null : text(random),
        new BigInteger(200, random),
        decimal(random),
        new UUID(random.nextLong(), random.nextLong()),
        EventSourceId.of("s" + random.nextInt()),
        at,
        Duration.ofNanos(random.nextLong()),
        zoned.toLocalDate(),
        zoned.toLocalTime(),
        zoned.toOffsetDateTime(),
        zoned,
        Period.of(random.nextInt(), random.nextInt(), random.nextInt()),
        random.nextBoolean() ? OptionalLong.empty() : OptionalLong.of(random.nextLong()),
        bytes,
        new double[] {real(random), real(random)},
        new HashSet<>(List.of(text(random), text(random))),
        Map.of(
            new String(text(random).getBytes(UTF_8), UTF_8),
            Optional.empty(),
            "a known key",
            Optional.of(random.nextLong())),
        Map.of(zoned.toLocalDate(), part(random)));
  }

  private static double real(Random random) {
    double[] edges = {
      0.0,
      -0.0,
      Double.NaN,
      Double.NEGATIVE_INFINITY,
      Double.MIN_VALUE,
      Double.MAX_VALUE,
      Double.parseDouble("2e23"),
      0x1p-44
    };
    return random.nextBoolean()
        ? Double.longBitsToDouble(random.nextLong())
        : edges[random.nextInt(edges.length)];
  }

  private static BigDecimal decimal(Random random) {
    return new BigDecimal(new BigInteger(100, random), random.nextInt(-40, 40));
  }

  private static String text(Random random) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(6); i > 0; i--) {
      text.appendCodePoint(random.nextInt(random.nextBoolean() ? 128 : 0x20000));
    }
    return text.toString();
  }

  private static Part part(Random random) {
    return random.nextInt(3) == 0
        ? new Branch(List.of(part(random), part(random)))
        : new Leaf(
            real(random),
            decimal(random),
            random.nextBoolean()
                ? Optional.empty()
                : Optional.of(Size.values()[random.nextInt(2)]));
  }

  // ---- classes that do not round-trip ----

  @EventType
  static final class NoConstructor {
    final int one;
    final int two;

    NoConstructor(int one, int two) {
      this.one = one;
      this.two = two;
    }
  }

  interface Open {}

  record Opened(int one) implements Open {}

  static class Base {
    int one;
  }

  static final class Derived extends Base {
    int two = 2;
  }

  @EventType
  record OfInterface(Open open) {}

  @EventType
  record OfBase(Base base) {}

  @EventType
  record Generic<T>(T value) {}

  @EventType
  record Keyed(Map<Opened, String> map) {}

  @EventType
  record Nested(Optional<Optional<String>> text, List<Base> bases) {}

  @EventType
  record Stamped(UUID id) {
    Stamped {
      id = UUID.randomUUID();
    }
  }

  @EventType
  record Secretive(String name, @JsonIgnore String password) {}

  private static Stream<Arguments> unreadable() {
    return Stream.of(
        Arguments.of(new NoConstructor(1, 2), "Cannot construct instance"),
        Arguments.of(new OfInterface(new Opened(1)), "abstract types"),
        Arguments.of(new OfBase(new Derived()), "OfBase.base is the Derived"),
        Arguments.of(new Generic<>(new Opened(1)), "Generic.value is the Opened"),
        Arguments.of(
            new Generic<>(Map.of("at", Instant.EPOCH)), "Generic.value[at] is the Instant"),
        Arguments.of(new Generic<>(Map.of(1, "one")), "has the Integer 1 as a key"),
        Arguments.of(new Keyed(Map.of(new Opened(1), "")), "Key deserializer"),
        Arguments.of(
            new Nested(Optional.empty(), List.of(new Base(), new Derived())), "Nested.bases[1]"),
        Arguments.of(new Stamped(new UUID(0, 0)), "Stamped.id"));
  }

  @ParameterizedTest
  @MethodSource("unreadable")
  void lossyEventIsRejectedUnlessCodecIsLenient(Object event, String why) {
    assertThatThrownBy(() -> CODEC.encode("s", event))
        .isInstanceOf(EventSerializationException.class)
        .hasMessageContaining(event.getClass().getName())
        .hasMessageContaining(why);
    assertThat(CODEC.lenient().encode("s", event).build().data().toUtf8()).startsWith("{");
  }

  @Test
  void jsonEquivalentValuesAndIgnoredFieldsAreAccepted() {
    assertThat(
            CODEC
                .encode("s", new Generic<>(Map.of("a", List.of(5L, 1.5, "x", true))))
                .build()
                .data()
                .toUtf8())
        .isEqualTo("{\"value\":{\"a\":[5,1.5,\"x\",true]}}");
    assertThat(CODEC.encode("s", new Secretive("ann", "secret")).build().data().toUtf8())
        .isEqualTo("{\"name\":\"ann\"}");
  }
}
