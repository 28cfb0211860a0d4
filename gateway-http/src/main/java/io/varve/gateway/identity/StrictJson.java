package io.varve.gateway.identity;

import io.varve.client.internal.json.Json;
import io.varve.gateway.http.Nesting;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.JsonNode;

/** Parses JSON, rejecting trailing content and duplicate fields. */
final class StrictJson {

  private StrictJson() {}

  /**
   * Parses one JSON value.
   *
   * @throws IdentityFormatException if the text is anything else
   */
  static JsonNode parse(String text) {
    try (JsonParser parser = Json.STRICT.createParser(text)) {
      return parse(parser);
    }
  }

  private static JsonNode parse(JsonParser parser) {
    try {
      JsonNode node = Json.STRICT.readTree(parser);
      if (node == null || node.isMissingNode()) {
        throw new IdentityFormatException("", "there is no JSON value");
      }
      return node;
    } catch (JacksonException e) {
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
    for (String name : object.propertyNames()) {
      if (!fields.contains(name)) {
        throw new IdentityFormatException(name, "unknown field '" + name + "' in " + what);
      }
    }
  }
}
