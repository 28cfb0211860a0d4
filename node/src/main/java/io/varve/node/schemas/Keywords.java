package io.varve.node.schemas;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.keyword.AnnotationKeyword;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.keyword.KeywordValidator;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Creates the validators of keywords, replacing those of the library that give wrong results. */
final class Keywords {

  /**
   * OpenAPI's keywords, and one of GitHub's webhook schemas. Only {@code nullable} has an effect,
   * which {@code type} applies.
   */
  private static final Set<String> EXTENSIONS =
      Set.of(
          "components",
          "discriminator",
          "example",
          "externalDocs",
          "nullable",
          "tsAdditionalProperties",
          "xml");

  private Keywords() {}

  /** Returns null for a keyword that checks nothing itself. May modify the parent's node. */
  static @Nullable KeywordValidator create(
      Keyword keyword, SchemaLocation location, JsonNode argument, Schema parent) throws Exception {
    JsonNode effective = argument;
    switch (keyword.getValue()) {
      // They are resolved while an event is checked, where nothing would bound the work.
      case "$dynamicRef", "$recursiveRef" ->
          throw new IllegalArgumentException(
              "has " + keyword.getValue() + ", which is not supported; use $ref");
      case "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf" -> {
        if (argument.isNumber()) {
          return new NumberKeyword(keyword, location, argument, parent);
        }
      }
      case "oneOf", "anyOf" -> {
        if (argument.isArray() && !argument.isEmpty()) {
          return new UnionKeyword(keyword, location, argument, parent);
        }
      }
      case "minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties" ->
          effective = saturated(argument);
      case "contains" -> {
        for (var sibling : parent.getSchemaNode().properties()) {
          if (sibling.getKey().endsWith("Contains")) {
            sibling.setValue(saturated(sibling.getValue()));
          }
        }
      }
      case "minContains", "maxContains" -> {
        return null; // "contains" applies them.
      }
      case "type" -> {
        if (parent.getSchemaNode().path("nullable").booleanValue(false)) {
          ArrayNode types = JsonNodeFactory.instance.arrayNode();
          effective =
              (argument instanceof ArrayNode many ? types.addAll(many) : types.add(argument))
                  .add("null");
        }
      }
      default -> {}
    }
    return keyword instanceof AnnotationKeyword
        ? null
        : keyword.newValidator(location, effective, parent, parent.getSchemaContext());
  }

  /** A schema never changes, so a misspelled keyword would leave its rule unchecked for ever. */
  static Keyword unknown(String name, SchemaDialect dialect) {
    if (!name.startsWith("x-") && (dialect == SchemaDialect.RE2 || !EXTENSIONS.contains(name))) {
      throw new IllegalArgumentException(
          "has the unknown keyword \"" + name + "\"; keywords of your own must begin with x-");
    }
    return new AnnotationKeyword(name) {
      @Override
      public @Nullable KeywordValidator newValidator(
          SchemaLocation location, JsonNode argument, Schema parent, SchemaContext context) {
        if (name.equals("nullable")) {
          checkNullable(argument, parent.getSchemaNode());
        }
        return null;
      }
    };
  }

  private static void checkNullable(JsonNode argument, JsonNode schema) {
    if (!argument.isBoolean()) {
      throw new IllegalArgumentException("has a nullable that is neither true nor false");
    }
    // OpenAPI ignores it here, although its author expects null to pass.
    if (argument.booleanValue()
        && !schema.has("type")
        && Stream.of("$ref", "allOf", "anyOf", "oneOf").anyMatch(schema::has)) {
      throw new IllegalArgumentException(
          "has nullable without type; replace it with a branch {\"type\":\"null\"} in anyOf,"
              + " or generate JSON Schema 2020-12 (zod's default target)");
    }
  }

  /** The library would keep a count's low 32 bits. */
  private static JsonNode saturated(JsonNode count) {
    return count.isNumber() && count.asIntOpt().isEmpty()
        ? JsonNodeFactory.instance.numberNode(Integer.MAX_VALUE)
        : count;
  }
}
