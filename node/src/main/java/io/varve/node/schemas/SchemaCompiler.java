package io.varve.node.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.common.base.Throwables;
import com.networknt.schema.AbsoluteIri;
import com.networknt.schema.Error;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaException;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.keyword.AnnotationKeyword;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.keyword.RefValidator;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Compiles one document to a {@link CompiledSchema}, without file or network access. */
final class SchemaCompiler {

  private static final String DIALECT = "https://json-schema.org/draft/2020-12/schema";

  /** Size limit: a keyword counts {@link #KEYWORD_SIZE}, a pattern instruction 1. */
  private static final int MAX_SIZE = 100_000;

  private static final int KEYWORD_SIZE = 10;

  /** Loaded from the validator's jar, when the first schema is registered. */
  private static final class Meta {
    static final Schema SCHEMA =
        SchemaRegistry.withDialect(
                Dialects.getDraft202012(),
                registry ->
                    registry.schemaRegistryConfig(
                        SchemaRegistryConfig.builder().locale(Locale.ROOT).build()))
            .getSchema(SchemaLocation.of(DIALECT));
  }

  private final Deque<Runnable> unresolved = new ArrayDeque<>();
  private final Map<String, LinearPattern> patterns = new ConcurrentHashMap<>();
  private int size;

  private SchemaCompiler() {}

  /**
   * Validates and compiles a caller's document.
   *
   * @throws IllegalArgumentException if it is not a usable schema; the message is phrased to follow
   *     a field name
   */
  static CompiledSchema compileNew(JsonNode document) {
    if (document.has("$schema")
        && !document.get("$schema").asText().replace("#", "").equals(DIALECT)) {
      throw new IllegalArgumentException("has another $schema than " + DIALECT);
    }
    List<Error> errors = Meta.SCHEMA.validate(document);
    if (!errors.isEmpty()) {
      Error first = errors.get(0);
      throw new IllegalArgumentException(
          "is no JSON Schema 2020-12: at \""
              + first.getInstanceLocation()
              + "\": "
              + first.getMessage());
    }
    CompiledSchema schema = compile(document);
    schema
        .check(JsonNodeFactory.instance.objectNode(), new Steps(0))
        .filter(violation -> violation.getRule().equals(Violations.LIMIT))
        .ifPresent(
            violation -> {
              throw new IllegalArgumentException(
                  "cannot even check {}, which " + violation.getDetail());
            });
    return schema;
  }

  /** Compiles a document that {@link #compileNew} has accepted. */
  static CompiledSchema compile(JsonNode document) {
    try {
      return new SchemaCompiler().run(document);
    } catch (SchemaException e) {
      throw Throwables.getCausalChain(e).stream()
          .filter(IllegalArgumentException.class::isInstance)
          .map(IllegalArgumentException.class::cast)
          .findFirst()
          .orElseGet(() -> new IllegalArgumentException("cannot be used: " + e.getMessage(), e));
    }
  }

  private CompiledSchema run(JsonNode document) {
    Schema schema = registry().getSchema(document);
    // Resolve iteratively: the validator's preloading recurses along every reference.
    while (!unresolved.isEmpty()) {
      unresolved.remove().run();
    }
    return new CompiledSchema(schema, size);
  }

  private SchemaRegistry registry() {
    Dialect dialect =
        Dialect.builder(Dialects.getDraft202012())
            // The vocabularies' keywords would replace the counted ones.
            .vocabularies(Map::clear)
            .keywords(
                Dialects.getDraft202012().getKeywords().values().stream()
                    // The validator forbids overriding "format", which is only an annotation.
                    .map(
                        keyword ->
                            keyword.getValue().equals("format") ? keyword : new Counted(keyword))
                    .toList())
            .unknownKeywordFactory((name, context) -> unknown(name))
            .build();
    return SchemaRegistry.withDialect(
        dialect,
        registry ->
            registry
                .schemaLoader(loader -> loader.allow(SchemaCompiler::refuseToLoad))
                .schemaRegistryConfig(
                    SchemaRegistryConfig.builder()
                        .preloadSchema(false)
                        .locale(Locale.ROOT)
                        .regularExpressionFactory(this::pattern)
                        .build()));
  }

  private static boolean refuseToLoad(AbsoluteIri other) {
    throw new IllegalArgumentException(
        "refers to " + other + ", and may refer only to parts of itself");
  }

  /** A schema never changes, so a misspelled keyword would leave its rule unchecked for ever. */
  private static Keyword unknown(String name) {
    if (!name.startsWith("x-")) {
      throw new IllegalArgumentException(
          "has the unknown keyword \"" + name + "\"; keywords of your own must begin with x-");
    }
    return new AnnotationKeyword(name);
  }

  private LinearPattern pattern(String source) {
    return patterns.computeIfAbsent(
        source,
        any -> {
          LinearPattern pattern = new LinearPattern(source);
          grow(pattern.size());
          return pattern;
        });
  }

  private void grow(int by) {
    size += by;
    if (size > MAX_SIZE) {
      throw new IllegalArgumentException(
          "compiles to more than " + MAX_SIZE / KEYWORD_SIZE + " keywords, or as much in patterns");
    }
  }

  /** Wraps a keyword to count its compiled size and validation steps. */
  private final class Counted implements Keyword {
    private final Keyword standard;

    Counted(Keyword standard) {
      this.standard = standard;
    }

    @Override
    public String getValue() {
      return standard.getValue();
    }

    @Override
    public KeywordValidator newValidator(
        SchemaLocation location, JsonNode argument, Schema parent, SchemaContext context)
        throws Exception {
      grow(KEYWORD_SIZE);
      String name = getValue();
      if (name.equals("$dynamicRef")) {
        // It is resolved while an event is checked, where nothing would bound the work.
        throw new IllegalArgumentException("has $dynamicRef, which is not supported; use $ref");
      }
      if (name.equals("pattern")) {
        // Compile it first: the validator would log an invalid pattern as a node error.
        var unused = pattern(argument.asText());
      }
      KeywordValidator validator = standard.newValidator(location, argument, parent, context);
      if (validator instanceof RefValidator reference) {
        unresolved.add(() -> resolve(reference, argument));
      }
      return CountedKeyword.NAMES.contains(name)
          ? new CountedKeyword(validator, argument)
          : validator;
    }

    private void resolve(RefValidator reference, JsonNode argument) {
      if (reference.getSchemaRef() == null || reference.getSchemaRef().getSchema() == null) {
        throw new IllegalArgumentException("has the $ref " + argument + ", which leads nowhere");
      }
      var unused = reference.getSchemaRef().getSchema().getValidators();
    }
  }
}
