package io.varve.node.schemas;

import com.google.common.base.Suppliers;
import com.networknt.schema.Error;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.keyword.AnnotationKeyword;
import com.networknt.schema.keyword.NonValidationKeyword;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.BigIntegerNode;

/** A supported version of JSON Schema. Thread-safe. */
final class Draft {

  private static final Draft V2020 = new Draft("2020-12", Dialects.getDraft202012());
  private static final Draft V2019 = new Draft("2019-09", Dialects.getDraft201909());
  private static final Draft V7 =
      new Draft(
          "draft-07",
          Dialect.builder(Dialects.getDraft7())
              .keyword(new NonValidationKeyword("$defs"))
              // As in later drafts; the validator would refuse or assert these.
              .keywords(
                  Stream.of("deprecated", "contentEncoding", "contentMediaType")
                      .map(AnnotationKeyword::new)
                      .toList())
              .build());

  private final String name;
  private final Dialect keywords;

  /** Loaded from the validator's jar on first use. */
  private final Supplier<Schema> metaSchema;

  private Draft(String name, Dialect keywords) {
    this.name = name;
    this.keywords = keywords;
    this.metaSchema =
        Suppliers.memoize(() ->
            SchemaRegistry.withDialect(
                    keywords, registry -> registry.schemaRegistryConfig(config().build()))
                .getSchema(SchemaLocation.of(keywords.getId())));
  }

  static SchemaRegistryConfig.Builder config() {
    return SchemaRegistryConfig.builder().locale(Locale.ROOT).formatAssertionsEnabled(false);
  }

  /**
   * Returns the draft that a document is written in.
   *
   * @throws IllegalArgumentException if the dialect lacks that draft
   */
  static Draft of(JsonNode document, SchemaDialect dialect) {
    boolean onlyNewest = dialect == SchemaDialect.RE2;
    if (!document.has("$schema")) {
      // TypeBox names no draft, and writes tuples in the form that ended with 2019-09.
      return onlyNewest || V2020.problem(document).isEmpty() || V2019.problem(document).isPresent()
          ? V2020
          : V2019;
    }
    List<Draft> drafts = onlyNewest ? List.of(V2020) : List.of(V2020, V2019, V7);
    String named = document.get("$schema").asString("").replace("#", "");
    List<String> ids =
        drafts.stream().map(draft -> draft.keywords.getId().replace("#", "")).toList();
    if (!ids.contains(named)) {
      throw new IllegalArgumentException("has a $schema other than " + String.join(" or ", ids));
    }
    return drafts.get(ids.indexOf(named));
  }

  Dialect keywords() {
    return keywords;
  }

  /** Describes the first violation of the meta-schema. */
  Optional<String> problem(JsonNode document) {
    Map<String, JsonNode> parts = new LinkedHashMap<>(Map.of("", document));
    // Not every meta-schema descends into these.
    for (String pointer : List.of("/$defs", "/components/schemas")) {
      document
          .at(pointer)
          .properties()
          .forEach(part -> parts.put(pointer + "/" + part.getKey(), part.getValue()));
    }
    for (var part : parts.entrySet()) {
      List<Error> errors =
          metaSchema
              .get()
              .validate(SchemaJsonReader.mapNumbers(part.getValue().deepCopy(), Draft::widened));
      if (!errors.isEmpty()) {
        Error first = errors.get(0);
        return Optional.of(
            "is not valid JSON Schema "
                + name
                + ": at \""
                + part.getKey()
                + first.getInstanceLocation()
                + "\": "
                + first.getMessage()
                + hint(first));
      }
    }
    return Optional.empty();
  }

  /**
   * The validator's {@code minimum} fails on a count such as 1e100, unless that is a BigInteger.
   */
  private static JsonNode widened(JsonNode number) {
    return number.canConvertToExactIntegral() && !number.canConvertToLong()
        ? BigIntegerNode.valueOf(number.bigIntegerValue())
        : number;
  }

  private static String hint(Error error) {
    return error.getInstanceLocation().toString().matches(".*/exclusiveM(in|ax)imum")
            && error.getInstanceNode().isBoolean()
        ? "; replace OpenAPI 3.0's true with the bound itself and omit false,"
            + " or generate JSON Schema 2020-12 (zod's default target)"
        : "";
  }
}
