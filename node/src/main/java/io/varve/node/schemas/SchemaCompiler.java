package io.varve.node.schemas;

import com.google.common.base.Throwables;
import com.networknt.schema.AbsoluteIri;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaException;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.keyword.RefValidator;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Compiles one document to a {@link CompiledSchema}, without file or network access. */
final class SchemaCompiler {

  /** What a relative {@code $id} is resolved against. */
  private static final String BASE = "varve://schema/";

  /** Size limit: a keyword counts {@link #KEYWORD_SIZE}, a pattern instruction 1. */
  private static final int MAX_SIZE = 100_000;

  private static final int KEYWORD_SIZE = 10;

  /** Keywords that only name, describe or hold schemas. */
  private static final Pattern NO_CONSTRAINT =
      Pattern.compile(
          "\\$(?!ref$).*|x-.*|components|definitions|title|description|default|deprecated|examples?"
              + "|readOnly|writeOnly|format|content.*|discriminator|externalDocs|nullable|xml");

  private final SchemaDialect dialect;
  private final List<UnionKeyword> unions = new ArrayList<>();
  private final Deque<Runnable> unresolved = new ArrayDeque<>();
  private final Map<String, LinearPattern> patterns = new ConcurrentHashMap<>();
  private int size;

  private SchemaCompiler(SchemaDialect dialect) {
    this.dialect = dialect;
  }

  /**
   * Validates and compiles a caller's document.
   *
   * @throws IllegalArgumentException if it is not a usable schema; the message is phrased to follow
   *     a field name
   */
  static CompiledSchema compileNew(JsonNode document, SchemaDialect dialect) {
    Optional<String> problem = Draft.of(document, dialect).problem(document);
    if (problem.isPresent()) {
      throw new IllegalArgumentException(problem.get());
    }
    CompiledSchema schema = compile(document, dialect);
    // A document of only $defs checks nothing either, but released versions accept it.
    if (document.has("components")
        && document.properties().stream()
            .allMatch(keyword -> NO_CONSTRAINT.matcher(keyword.getKey()).matches())) {
      throw new IllegalArgumentException(
          "has components but no constraint at its root, so it would check nothing;"
              + " add \"$ref\":\"#/components/schemas/NAME\"");
    }
    schema
        .check(JsonNodeFactory.instance.objectNode(), Steps.forPayload(0))
        .filter(violation -> violation.getRule().equals(Violations.LIMIT))
        .ifPresent(violation -> {
          throw new IllegalArgumentException(
              "cannot even check {}, which " + violation.getDetail());
        });
    return schema;
  }

  /** Compiles a document that {@link #compileNew} has accepted. */
  static CompiledSchema compile(JsonNode document, SchemaDialect dialect) {
    try {
      return new SchemaCompiler(dialect)
          .run(SchemaJsonReader.normalizeNumbers(document.deepCopy()));
    } catch (SchemaException e) {
      throw Throwables.getCausalChain(e).stream()
          .filter(IllegalArgumentException.class::isInstance)
          .map(IllegalArgumentException.class::cast)
          .findFirst()
          .orElseGet(() -> new IllegalArgumentException(describe(e), e));
    }
  }

  private static String describe(SchemaException failure) {
    // The registry knows only the root's draft, and has no exception type for any other.
    return String.valueOf(failure.getMessage()).contains("Unknown dialect")
        ? "has a nested $schema that differs from the root's draft; declare $schema only at the root"
        : "cannot be used: " + failure.getMessage();
  }

  private CompiledSchema run(JsonNode document) {
    SchemaRegistry registry = registry(Draft.of(document, dialect).keywords());
    Schema schema =
        dialect == SchemaDialect.RE2
            ? registry.getSchema(document)
            : registry.getSchema(SchemaLocation.of(BASE), document);
    // Resolve iteratively: the validator's preloading recurses along every reference.
    while (!unresolved.isEmpty()) {
      unresolved.remove().run();
    }
    Discriminator.Finder finder = new Discriminator.Finder();
    unions.forEach(union -> union.findDiscriminator(finder));
    return new CompiledSchema(schema, size);
  }

  private SchemaRegistry registry(Dialect standard) {
    Dialect counted =
        Dialect.builder(standard)
            // The vocabularies' keywords would replace the counted ones.
            .vocabularies(Map::clear)
            .keywords(
                standard.getKeywords().values().stream()
                    // The validator forbids overriding "format", which is only an annotation.
                    .map(keyword ->
                        keyword.getValue().equals("format") ? keyword : new Counted(keyword))
                    .toList())
            .unknownKeywordFactory((name, context) -> Keywords.unknown(name, dialect))
            .build();
    return SchemaRegistry.withDialect(
        counted,
        registry ->
            registry
                .schemaLoader(loader -> loader.allow(SchemaCompiler::refuseToLoad))
                .schemaRegistryConfig(
                    Draft.config()
                        .preloadSchema(false)
                        .regularExpressionFactory(this::pattern)
                        .build()));
  }

  private static boolean refuseToLoad(AbsoluteIri other) {
    throw new IllegalArgumentException(
        "refers to "
            + other.toString().replace(BASE, "")
            + ", and may refer only to parts of itself");
  }

  private LinearPattern pattern(String source) {
    return patterns.computeIfAbsent(
        source,
        any -> {
          LinearPattern pattern = new LinearPattern(source, dialect);
          grow(dialect == SchemaDialect.RE2 ? Re2Syntax.programSize(source) : pattern.size());
          return pattern;
        });
  }

  private void grow(int by) {
    size += by;
    if (size > MAX_SIZE) {
      throw new IllegalArgumentException(
          "compiles to more than "
              + MAX_SIZE / KEYWORD_SIZE
              + " keywords, or the equivalent in patterns");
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
    public @Nullable KeywordValidator newValidator(
        SchemaLocation location, JsonNode argument, Schema parent, SchemaContext context)
        throws Exception {
      grow(KEYWORD_SIZE);
      String name = getValue();
      if (name.equals("pattern")) {
        // Compile it first: the validator would log an invalid pattern as a node error.
        var _ = pattern(argument.asString(""));
      }
      KeywordValidator validator = Keywords.create(standard, location, argument, parent);
      if (validator instanceof UnionKeyword union) {
        unions.add(union);
      }
      if (validator instanceof RefValidator reference) {
        unresolved.add(() -> resolve(reference, argument));
      }
      return validator != null && CountedKeyword.NAMES.contains(name)
          ? new CountedKeyword(validator, argument)
          : validator;
    }

    private void resolve(RefValidator reference, JsonNode argument) {
      if (reference.getSchemaRef() == null || reference.getSchemaRef().getSchema() == null) {
        throw new IllegalArgumentException(
            "has the $ref " + argument + ", which cannot be resolved");
      }
      var _ = reference.getSchemaRef().getSchema().getValidators();
    }
  }
}
