package io.varve.connect;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.Bytes;
import io.varve.client.Event;
import java.math.BigDecimal;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.header.Headers;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.io.NumberOutput;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The form in which a payload goes to the transforms and the value converter. It follows from the
 * converter, because each one garbles the other forms.
 */
enum PayloadFormat {
  BYTES,
  TEXT,
  /** Maps and lists without a schema, on which transforms can work. */
  JSON;

  private static final Pattern JSON_TYPE = Pattern.compile("(?i)|[^;]*[/+]json\\s*(;.*)?");

  /** The converter writes at most 1,000 levels, including its own envelope. */
  private static final int MAX_DEPTH = 900;

  private static final JsonMapper PARSER =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
                  .build())
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .build();

  /** Accepts a class name or one of the aliases that Connect derives from it. */
  static PayloadFormat forConverter(String converter) {
    return switch (converter.substring(converter.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT)) {
      case "jsonconverter", "json" -> JSON;
      case "stringconverter", "string" -> TEXT;
      default -> BYTES;
    };
  }

  /**
   * Converts a payload, and adds a header if that changes its encoding. The value is never
   * Connect's null, which would be a tombstone. Empty if this format cannot hold the payload.
   */
  Optional<SchemaAndValue> convert(Event event, Headers headers) {
    return switch (this) {
      case BYTES -> Optional.of(bytesOf(event));
      case TEXT -> textOf(event.data()).map(text -> new SchemaAndValue(Schema.STRING_SCHEMA, text));
      case JSON ->
          jsonOf(event)
              .or(() -> {
                headers.addString("varve_encoding", "base64");
                return Optional.of(bytesOf(event));
              });
    };
  }

  /** Empty if the bytes are not UTF-8. */
  static Optional<String> textOf(Bytes bytes) {
    try {
      return Optional.of(UTF_8.newDecoder().decode(bytes.asByteBuffer()).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }

  private static SchemaAndValue bytesOf(Event event) {
    return new SchemaAndValue(Schema.BYTES_SCHEMA, event.data().toByteArray());
  }

  private static Optional<SchemaAndValue> jsonOf(Event event) {
    if (event.data().isEmpty()) {
      return Optional.of(new SchemaAndValue(null, Map.of()));
    }
    if (!JSON_TYPE.matcher(event.contentType()).matches()) {
      return Optional.empty();
    }
    try {
      // From bytes, the parser would guess an encoding, and accept malformed UTF-8.
      JsonNode json = PARSER.readTree(textOf(event.data()).orElse(""));
      // With a schema, the converter writes the JSON null instead of a tombstone.
      Schema schema = json.isNull() ? Schema.OPTIONAL_STRING_SCHEMA : null;
      return json.isMissingNode()
          ? Optional.empty()
          : Optional.of(new SchemaAndValue(schema, valueOf(json)));
    } catch (JacksonException | NumberFormatException e) {
      return Optional.empty();
    }
  }

  private static @Nullable Object valueOf(JsonNode json) {
    if (json.isObject()) {
      Map<String, @Nullable Object> map = new LinkedHashMap<>();
      json.forEachEntry((name, member) -> map.put(name, valueOf(member)));
      return map;
    }
    if (json.isArray()) {
      List<@Nullable Object> list = new ArrayList<>();
      json.forEach(element -> list.add(valueOf(element)));
      return list;
    }
    if (json.isNumber()) {
      return numberOf(json);
    }
    return json.isBoolean() ? (Object) json.booleanValue() : json.stringValue();
  }

  /** Without a schema, Connect has only longs and doubles. Text keeps the digits of the rest. */
  private static Object numberOf(JsonNode number) {
    if (number.isIntegralNumber()) {
      return number.canConvertToLong() ? (Object) number.longValue() : number.asString();
    }
    double rounded = number.decimalValue().doubleValue();
    boolean exact =
        Double.isFinite(rounded)
            && new BigDecimal(NumberOutput.toString(rounded, true)).compareTo(number.decimalValue())
                == 0;
    return exact ? (Object) rounded : number.asString();
  }
}
