package io.varve.node.schemas;

import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.util.function.UnaryOperator;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.DecimalNode;
import tools.jackson.databind.node.IntNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.LongNode;
import tools.jackson.databind.node.ValueNode;

/** Parses schemas and payloads, rejecting JSON that other parsers could read differently. */
final class SchemaJsonReader {

  private static final int MAX_DEPTH = 100;

  /** Limits a number's digits and exponent, since arithmetic on larger numbers is too slow. */
  private static final int MAX_DIGITS = 400;

  private static final JsonMapper MAPPER =
      JsonMapper.builder(
              JsonFactory.builderWithJackson2Defaults()
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxNestingDepth(MAX_DEPTH)
                          .maxNumberLength(MAX_DIGITS)
                          .build())
                  .build())
          .nodeFactory(new BoundedNumbers())
          .enable(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .build();

  private SchemaJsonReader() {}

  /**
   * Parses exactly one JSON value.
   *
   * @throws IllegalArgumentException if the text is invalid; the message begins with "is"
   */
  static JsonNode read(ByteString text) {
    if (!text.isValidUtf8()) {
      throw new IllegalArgumentException("is not UTF-8");
    }
    JsonNode value;
    try {
      // From bytes, Jackson would also take UTF-16 and a byte-order mark.
      value = MAPPER.readTree(text.toStringUtf8());
    } catch (JacksonException e) {
      TokenStreamLocation at = e.getLocation();
      String where =
          at == null ? "" : "line " + at.getLineNr() + ", column " + at.getColumnNr() + ": ";
      String problem = e.getOriginalMessage().replaceFirst("(?s) \\(start marker at .*", "");
      throw new IllegalArgumentException("is not JSON: " + where + problem, e);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("is not JSON: " + e.getMessage(), e);
    }
    if (value.isMissingNode()) {
      throw new IllegalArgumentException("is empty");
    }
    return value;
  }

  /** Makes equal numbers, such as 1 and 1.0, equal nodes. Modifies containers in place. */
  static JsonNode normalizeNumbers(JsonNode value) {
    return mapNumbers(value, SchemaJsonReader::normalized);
  }

  private static JsonNode normalized(JsonNode number) {
    if (number.isBigInteger()) {
      return DecimalNode.valueOf(number.decimalValue());
    } else if (number.isBigDecimal() && number.canConvertToLong()) {
      return number.canConvertToInt()
          ? IntNode.valueOf(number.intValue())
          : LongNode.valueOf(number.longValue());
    }
    return number;
  }

  /** Replaces the numbers at any depth. Modifies containers in place. */
  static JsonNode mapNumbers(JsonNode value, UnaryOperator<JsonNode> change) {
    if (value instanceof ArrayNode array) {
      for (int i = 0; i < array.size(); i++) {
        array.set(i, mapNumbers(array.get(i), change));
      }
    } else if (value.isObject()) {
      value
          .properties()
          .forEach(property -> property.setValue(mapNumbers(property.getValue(), change)));
    }
    return value.isNumber() ? change.apply(value) : value;
  }

  /** Serializes a value without whitespace. */
  static ByteString write(JsonNode value) {
    return ByteString.copyFrom(MAPPER.writeValueAsBytes(value));
  }

  /** Whether two documents are equal, but for trailing zeros of fractions. */
  static boolean isSame(JsonNode one, JsonNode other) {
    return one.equals(
        (a, b) ->
            a.isBigDecimal() && b.isBigDecimal()
                ? a.decimalValue().compareTo(b.decimalValue())
                : a.equals(b) ? 0 : 1,
        other);
  }

  private static final class BoundedNumbers extends JsonNodeFactory {
    private static final long serialVersionUID = 1L;

    @Override
    public ValueNode numberNode(BigDecimal number) {
      if (Math.abs((long) number.scale()) > MAX_DIGITS) {
        throw new NumberFormatException("a number's exponent is beyond ±" + MAX_DIGITS);
      }
      return super.numberNode(number);
    }
  }
}
