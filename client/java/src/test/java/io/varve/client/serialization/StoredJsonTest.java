package io.varve.client.serialization;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.varve.client.Bytes;
import io.varve.client.serialization.EventShapes.Absent;
import io.varve.client.serialization.EventShapes.Annotated;
import io.varve.client.serialization.EventShapes.Bean;
import io.varve.client.serialization.EventShapes.Colour;
import io.varve.client.serialization.EventShapes.Created;
import io.varve.client.serialization.EventShapes.FinalFields;
import io.varve.client.serialization.EventShapes.OddAccessors;
import io.varve.client.serialization.EventShapes.Ordered;
import io.varve.client.serialization.EventShapes.Pet;
import io.varve.client.serialization.EventShapes.Shape;
import io.varve.client.serialization.EventShapes.Single;
import java.beans.ConstructorProperties;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.nio.charset.Charset;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.Year;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TimeZone;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.module.SimpleModule;

/**
 * Compares what is written and read with {@code stored-json.txt}, which Varve 0.9 produced with
 * Jackson 2. A difference means that stored events would change: never regenerate that file.
 */
class StoredJsonTest {
  private static final JsonEventSerializer STRICT = JsonEventSerializer.standard();

  @Test
  void writesAndReadsAsWithJackson2() throws IOException {
    try (InputStream expected = getClass().getResourceAsStream("stored-json.txt")) {
      assertThat(String.join("\n", transcript()) + "\n")
          .isEqualTo(new String(expected.readAllBytes(), UTF_8));
    }
  }

  /** As Lombok generates it. */
  static final class Constructed {
    final String payer;
    final int cents;

    @ConstructorProperties({"payer", "cents"})
    Constructed(String first, int second) {
      this.payer = first;
      this.cents = second;
    }
  }

  record Formatted(
      @JsonFormat(pattern = "MM") Month month,
      @JsonFormat(shape = JsonFormat.Shape.STRING, timezone = "Asia/Tokyo") java.sql.Date day) {}

  @Test
  void annotatedPropertiesKeepTheirJson() throws Exception {
    assertRoundTrip("{\"payer\":\"ada\",\"cents\":1}", Constructed.class);
    assertRoundTrip(
        "{\"month\":\"MAY\",\"day\":\"1970-01-01T09:00:00.000+09:00\"}", Formatted.class);
  }

  private static void assertRoundTrip(String json, Class<?> type) throws Exception {
    assertThat(STRICT.serialize(STRICT.deserialize(Bytes.utf8(json), type)).toUtf8())
        .isEqualTo(json);
  }

  record Timed(Instant at) {}

  @Test
  void ownDeserializerMayReadWhatTheStandardOneRefuses() throws Exception {
    var fromMillis =
        new ValueDeserializer<Instant>() {
          @Override
          public Instant deserialize(JsonParser json, DeserializationContext context) {
            return Instant.ofEpochMilli(json.getLongValue());
          }
        };
    JsonEventSerializer own =
        STRICT.customize(mapper ->
            mapper.addModule(new SimpleModule().addDeserializer(Instant.class, fromMillis)));

    assertThat(own.deserialize(Bytes.utf8("{\"at\":5}"), Timed.class))
        .isEqualTo(new Timed(Instant.ofEpochMilli(5)));
  }

  static List<String> transcript() {
    List<String> lines = new ArrayList<>();
    for (Object scalar : EventShapes.scalars()) {
      Class<?> type = typeOf(scalar);
      lines.add(read(type, write(scalar)));
      String map = write(Map.of(scalar, 1));
      lines.add("  as a key " + map + " -> " + attempt(() -> show(readKeys(map, type))));
    }
    for (Object object : EventShapes.objects()) {
      lines.add(read(object.getClass(), write(object)));
      lines.add("  schema " + attempt(() -> RecordSchema.of(object.getClass()).toString()));
    }
    readAll(
        lines,
        List.of(
            long.class,
            Byte.class,
            boolean.class,
            double.class,
            BigDecimal.class,
            String.class,
            Object.class,
            Colour.class),
        "null",
        "''",
        "1",
        "300",
        "12.0",
        "12.50",
        "1e400",
        "0.1234567890123456789",
        "'12'",
        "true",
        "'RED'",
        "'colour RED'",
        "[1]",
        "1 2");
    readAll(
        lines,
        List.of(
            Instant.class,
            ZonedDateTime.class,
            LocalDate.class,
            LocalDateTime.class,
            Date.class,
            Duration.class,
            Year.class,
            Month.class),
        "3",
        "'3'",
        "'MARCH'",
        "'2026-03-01'",
        "'2026-03-01T10:15:30Z'",
        "'2026-03-01T10:15:30+0100'",
        "[2026,3,1]");
    readAll(lines, List.of(int[].class, byte[].class), "[1]", "[null]", "[1.5]", "'AQI='");
    readAll(lines, List.of(Locale.class), "'en_US'", "'en-US'");
    readAll(
        lines,
        List.of(Ordered.class, FinalFields.class, Bean.class),
        "{}",
        "{'zebra':'q'}",
        "{'zebra':'q','apple':null}",
        "{'zebra':1,'apple':'5','mango':0}",
        "{'Zebra':'q','apple':5,'mango':true}",
        "{'zebra':'q','zebra':'r','apple':5,'mango':true}",
        "{'zebra':'q','apple':5,'mango':true,'more':[1]}",
        "{'items':['n'],'maybe':null,'cached':'d'}");
    readAll(
        lines,
        List.of(Single.class, Absent.class),
        "'s'",
        "{}",
        "{'other':1}",
        "{'any':null,'small':null}");
    readAll(lines, List.of(OddAccessors.class), "{'url':'a'}", "{'URL':'a'}", "{'ISBN':'a'}");
    readAll(
        lines,
        List.of(Annotated.class, Created.class),
        "{'old':'a','ignored':'b'}",
        "{'banana':'b'}");
    readAll(
        lines,
        List.of(Shape.class, Pet.class),
        "{'radius':1}",
        "{'radius':1,'@type':'circle'}",
        "{'@type':'other'}",
        "{'name':'n','kind':'cat'}");
    for (int depth : new int[] {1_000, 1_001}) {
      Bytes nested = Bytes.utf8("[".repeat(depth) + "]".repeat(depth));
      lines.add(
          "depth "
              + depth
              + " -> "
              + attempt(
                  () -> write(STRICT.deserialize(nested, Object.class)).length() + " characters"));
    }
    return lines;
  }

  private static void readAll(List<String> lines, List<Class<?>> types, String... texts) {
    for (Class<?> type : types) {
      for (String text : texts) {
        lines.add(read(type, text.replace('\'', '"')));
      }
    }
  }

  private static Class<?> typeOf(Object value) {
    return switch (value) {
      case Enum<?> constant -> constant.getDeclaringClass();
      case Calendar _ -> Calendar.class;
      case Charset _ -> Charset.class;
      default -> value.getClass();
    };
  }

  private static String write(Object value) {
    return attempt(() -> STRICT.serialize(value).toUtf8());
  }

  private static String read(Class<?> type, String json) {
    String strict = attempt(() -> show(STRICT.deserialize(Bytes.utf8(json), type)));
    String lenient =
        attempt(() -> show(JsonEventSerializer.lenient().deserialize(Bytes.utf8(json), type)));
    return type.getSimpleName()
        + " "
        + json
        + " -> "
        + strict
        + (lenient.equals(strict) ? "" : ", or leniently " + lenient);
  }

  private static Object readKeys(String json, Class<?> key) {
    ObjectMapper mapper = STRICT.mapper();
    return mapper.readValue(
        json, mapper.getTypeFactory().constructMapType(Map.class, key, int.class));
  }

  private static String attempt(Callable<String> step) {
    try {
      return step.call();
    } catch (Exception _) {
      return "error";
    }
  }

  @SuppressWarnings("JavaUtilDate")
  private static String show(@Nullable Object value) {
    return switch (value) {
      case null -> "null";
      case String text -> "'" + text.replace("\u0001", "^A") + "'";
      case Number number -> number.getClass().getSimpleName() + " " + number;
      case Enum<?> constant -> constant.name();
      case Date date -> Instant.ofEpochMilli(date.getTime()).toString();
      case Calendar time -> time.toInstant() + " " + time.getTimeZone().getID();
      case TimeZone zone -> zone.getID();
      case Optional<?> optional -> "Optional " + show(optional.orElse(null));
      case Map<?, ?> map -> "Map" + show(map.entrySet());
      case Map.Entry<?, ?> entry -> show(entry.getKey()) + "=" + show(entry.getValue());
      case Collection<?> elements ->
          elements.stream().map(StoredJsonTest::show).toList().toString();
      case Object array when array.getClass().isArray() ->
          show(
              IntStream.range(0, Array.getLength(array))
                  .mapToObj(i -> Array.get(array, i))
                  .toList());
      case Object other when MarkSearch.isJdk(other.getClass()) || other instanceof Charset ->
          other.toString();
      default ->
          value.getClass().getSimpleName()
              + show(
                  InstanceFields.of(value.getClass()).stream()
                      .map(field -> InstanceFields.value(field, value))
                      .toList());
    };
  }
}
