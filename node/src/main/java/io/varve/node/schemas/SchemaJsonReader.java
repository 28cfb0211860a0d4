package io.varve.node.schemas;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.ValueNode;
import com.google.protobuf.ByteString;
import java.math.BigDecimal;

/** Parses schemas and payloads, rejecting JSON that other parsers could read differently. */
final class SchemaJsonReader {

  private static final int MAX_DEPTH = 100;

  /** Limits a number's digits and exponent, since arithmetic on larger numbers is too slow. */
  private static final int MAX_DIGITS = 400;

  private static final JsonMapper MAPPER =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxNestingDepth(MAX_DEPTH)
                          .maxNumberLength(MAX_DIGITS)
                          .build())
                  .build())
          .nodeFactory(new BoundedNumbers())
          .enable(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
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
    } catch (JsonProcessingException e) {
      JsonLocation at = e.getLocation();
      String where =
          at == null ? "" : "line " + at.getLineNr() + ", column " + at.getColumnNr() + ": ";
      throw new IllegalArgumentException("is not JSON: " + where + e.getOriginalMessage(), e);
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
    if (value instanceof ArrayNode array) {
      for (int i = 0; i < array.size(); i++) {
        array.set(i, normalizeNumbers(array.get(i)));
      }
    } else if (value.isObject()) {
      value
          .properties()
          .forEach(property -> property.setValue(normalizeNumbers(property.getValue())));
    } else if (value.isBigInteger()) {
      return DecimalNode.valueOf(value.decimalValue());
    } else if (value.isBigDecimal()
        && value.canConvertToLong()
        && value.canConvertToExactIntegral()) {
      return value.canConvertToInt()
          ? IntNode.valueOf(value.intValue())
          : LongNode.valueOf(value.longValue());
    }
    return value;
  }

  /** Serializes a value without whitespace. */
  static ByteString write(JsonNode value) {
    try {
      return ByteString.copyFrom(MAPPER.writeValueAsBytes(value));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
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
