package io.varve.client.serialization;

import io.varve.client.commands.EventSourceId;
import io.varve.client.internal.util.EventClasses;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** The schemas of types that the standard serializer writes as a string, number or boolean. */
final class ScalarSchemas {

  private static final String DATE = "[+-]?\\d{4,10}-\\d\\d-\\d\\d";
  private static final String TIME = "\\d\\d:\\d\\d(:\\d\\d(\\.\\d+)?)?";
  private static final String OFFSET = "(Z|[+-]\\d\\d:\\d\\d(:\\d\\d)?)";

  /** Patterns are needed because the keyword {@code format} is not enforced. */
  private static final Map<Class<?>, String> PATTERNS =
      Map.of(
          UUID.class, "[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}",
          LocalDate.class, DATE,
          LocalTime.class, TIME,
          LocalDateTime.class, DATE + "T" + TIME,
          Instant.class, DATE + "T" + TIME + OFFSET,
          OffsetDateTime.class, DATE + "T" + TIME + OFFSET,
          ZonedDateTime.class, DATE + "T" + TIME + OFFSET + "(\\[.+\\])?");

  private static final Map<Class<?>, Long> LARGEST =
      Map.of(
          Byte.class, (long) Byte.MAX_VALUE,
          Short.class, (long) Short.MAX_VALUE,
          Integer.class, (long) Integer.MAX_VALUE,
          Long.class, Long.MAX_VALUE);

  private static final Set<Class<?>> TEXTS =
      Set.of(
          String.class,
          Character.class,
          byte[].class,
          char[].class,
          URI.class,
          Currency.class,
          Locale.class);

  private static final Set<Class<?>> FRACTIONS =
      Set.of(Float.class, Double.class, BigDecimal.class);

  private ScalarSchemas() {}

  /** Returns empty for a non-scalar type. */
  static Optional<ObjectNode> of(Class<?> declared) {
    Class<?> type = EventClasses.boxed(declared);
    Long largest = LARGEST.get(type);
    if (largest != null) {
      return Optional.of(typed("integer").put("minimum", -largest - 1).put("maximum", largest));
    } else if (PATTERNS.containsKey(type)) {
      return Optional.of(typed("string").put("pattern", "^" + PATTERNS.get(type) + "$"));
    } else if (type == BigInteger.class) {
      return Optional.of(typed("integer"));
    } else if (FRACTIONS.contains(type)) {
      return Optional.of(typed("number"));
    } else if (type == Boolean.class) {
      return Optional.of(typed("boolean"));
    }
    boolean text =
        TEXTS.contains(type)
            || EventSourceId.class.isAssignableFrom(type)
            || (type.getPackageName().equals("java.time") && !type.isEnum());
    return text ? Optional.of(typed("string")) : Optional.empty();
  }

  static ObjectNode typed(String type) {
    return JsonNodeFactory.instance.objectNode().put("type", type);
  }
}
