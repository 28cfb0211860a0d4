package io.varve.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import io.varve.client.InvalidArgumentException;
import io.varve.client.NewEvent;
import io.varve.client.SchemaViolation;
import io.varve.client.VarveClient;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.serialization.EventSchemas;
import io.varve.client.serialization.JsonEventSerializer;
import io.varve.client.serialization.TypeName;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.Year;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** A record's schema accepts the serializer's output, and rejects unreadable payloads. */
@VarveTest
class EventSchemasTest {

  enum Size {
    SMALL,
    @JsonProperty("xl")
    LARGE
  }

  sealed interface Payment {}

  @TypeName("card")
  record Card(short digits) implements Payment {}

  @TypeName("cash")
  record Cash() implements Payment {}

  record Part(String name, List<Part> parts) {}

  record Code(@JsonValue String text) {}

  record Times(
      Instant at,
      LocalDate day,
      LocalTime time,
      LocalDateTime local,
      OffsetDateTime offset,
      ZonedDateTime zoned,
      Duration span,
      Year year,
      Month month) {}

  @EventType(value = "Everything", generation = 2)
  record Everything(
      @JsonProperty("order_id") UUID id,
      EventSourceId customer,
      long total,
      BigDecimal rate,
      boolean paid,
      Size size,
      Payment payment,
      Part part,
      Code code,
      Times times,
      Map<String, List<Double>> weights,
      Optional<Integer> count,
      OptionalLong serial,
      @Nullable String note,
      @JsonIgnore String secret) {}

  @EventType("Opaque")
  record Opaque(List<Thread> threads) {}

  private static final ZonedDateTime NOON =
      ZonedDateTime.parse("2026-11-21T12:00+01:00[Europe/Oslo]");

  private static ObjectNode written() {
    Times times =
        new Times(
            NOON.toInstant().plusNanos(1),
            NOON.toLocalDate(),
            NOON.toLocalTime(),
            NOON.toLocalDateTime(),
            NOON.toOffsetDateTime(),
            NOON,
            Duration.ofDays(1),
            Year.of(2026),
            Month.MAY);
    return JsonEventSerializer.standard()
        .mapper()
        .valueToTree(
            new Everything(
                UUID.randomUUID(),
                EventSourceId.of("c"),
                Long.MIN_VALUE,
                new BigDecimal("0.10"),
                true,
                Size.LARGE,
                new Card((short) 4),
                new Part("a", List.of(new Part("b", List.of()))),
                new Code("x"),
                times,
                Map.of("k", List.of(1.5)),
                Optional.empty(),
                OptionalLong.of(1),
                null,
                "s"));
  }

  private static Optional<SchemaViolation> append(VarveClient varve, ObjectNode payload) {
    varve.schemas().add(EventSchemas.of(Everything.class));
    try {
      varve.append(
          NewEvent.builder("s", "Everything")
              .data(payload.toString())
              .metadata("{\"eventGeneration\":2}")
              .build());
      return Optional.empty();
    } catch (InvalidArgumentException refused) {
      return Optional.of(refused.violation().orElseThrow());
    }
  }

  @Test
  void schemaAcceptsSerializerOutput(VarveClient varve) {
    assertThat(append(varve, written())).isEmpty();
    assertThat(append(varve, written().putNull("count").putNull("note").put("newer", 1))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /order_id | "7" | pattern
          /customer | null | type
          /total | 9223372036854775808 | maximum
          /total | 1.5 | type
          /size | "LARGE" | enum
          /payment/@type | "cheque" | enum
          /payment/digits | 40000 | maximum
          /part/parts/0/name | 1 | type
          /code | {} | type
          /times/at | "tomorrow" | pattern
          /weights/k | 1 | type
          /count | "1" | type
          /serial | true | type
          """)
  void invalidValueIsRejectedWithPointerAndRule(
      String pointer, String value, String rule, VarveClient varve) throws IOException {
    ObjectNode payload = written();
    JsonPointer at = JsonPointer.compile(pointer);
    ((ObjectNode) payload.at(at.head()))
        .set(at.last().getMatchingProperty(), new ObjectMapper().readTree(value));
    assertThat(
            append(varve, payload).map(violation -> violation.pointer() + " " + violation.rule()))
        .contains(pointer + " " + rule);
  }

  @Test
  void errorNamesComponentOfUnsupportedType() {
    assertThatThrownBy(() -> EventSchemas.of(Opaque.class))
        .hasMessageContaining("Opaque.threads is a java.lang.Thread");
  }
}
