package io.varve.gateway.identity;

import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.varve.gateway.http.Nesting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.Set;

/** Parses JSON, rejecting trailing content and duplicate fields. */
final class StrictJson {

  private static final JsonMapper MAPPER =
      JsonMapper.builder(Nesting.bounded(new JsonFactoryBuilder()).build())
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private StrictJson() {}

  /**
   * Parses one JSON value.
   *
   * @throws IdentityFormatException if the text is anything else
   */
  static JsonNode parse(String text) {
    try (JsonParser parser = MAPPER.createParser(text)) {
      return parse(parser);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read JSON from a string", e);
    }
  }

  private static JsonNode parse(JsonParser parser) throws IOException {
    try {
      JsonNode node = MAPPER.readTree(parser);
      if (node == null) {
        throw new IdentityFormatException("", "there is no JSON value");
      }
      return node;
    } catch (JsonProcessingException e) {
      String deep = Nesting.tooDeepAt(parser).orElse("");
      throw new IdentityFormatException(
          deep,
          deep.isEmpty() ? "this is not JSON: " + e.getOriginalMessage() : Nesting.tooDeep(deep));
    }
  }

  /**
   * Checks that a value is an object with no unknown fields.
   *
   * @throws IdentityFormatException otherwise
   */
  static void requireOnly(JsonNode object, String what, Set<String> fields) {
    if (!object.isObject()) {
      throw new IdentityFormatException("", what + " must be a JSON object");
    }
    for (Iterator<String> names = object.fieldNames(); names.hasNext(); ) {
      String name = names.next();
      if (!fields.contains(name)) {
        throw new IdentityFormatException(name, "unknown field '" + name + "' in " + what);
      }
    }
  }
}
