package io.varve.node.schemas;

import com.networknt.schema.ExecutionContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.path.NodePath;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import tools.jackson.databind.JsonNode;

/** Wraps a keyword whose cost grows with the value or schema, and charges that cost up front. */
final class CountedKeyword implements KeywordValidator {

  /** The keywords to wrap. All others take constant time, apart from their subschemas. */
  static final Set<String> NAMES =
      Set.of(
          "additionalProperties",
          "allOf",
          "anyOf",
          "const",
          "contains",
          "dependencies",
          "dependentRequired",
          "dependentSchemas",
          "enum",
          "exclusiveMaximum",
          "exclusiveMinimum",
          "items",
          "maxLength",
          "maximum",
          "minLength",
          "minimum",
          "multipleOf",
          "oneOf",
          "patternProperties",
          "prefixItems",
          "properties",
          "propertyNames",
          "required",
          "unevaluatedItems",
          "unevaluatedProperties",
          "uniqueItems");

  private static final int CHARACTERS_PER_STEP = 8;

  private final KeywordValidator validator;
  private final ToLongFunction<JsonNode> stepsFor;

  /**
   * Wraps a validator.
   *
   * @param argument the keyword's value in the schema
   */
  CountedKeyword(KeywordValidator validator, JsonNode argument) {
    this.validator = validator;
    this.stepsFor = cost(validator.getKeyword(), argument);
  }

  private static ToLongFunction<JsonNode> cost(String keyword, JsonNode argument) {
    long members = argument.size();
    return switch (keyword) {
      case "const", "enum", "dependencies", "dependentRequired" -> {
        long own = keyword.equals("enum") ? lookup(argument) : deepSize(argument);
        yield value -> own + deepSize(value) + squaredDigits(value);
      }
      case "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf" -> {
        long own = squaredDigits(argument);
        yield value -> own + squaredDigits(value);
      }
      case "uniqueItems" -> CountedKeyword::comparisons;
      default -> value -> 2 * (members + size(value));
    };
  }

  /** An enum is a hash set, so a value is only compared with the members of one hash. */
  private static long lookup(JsonNode members) {
    Map<Integer, Long> byHash = new HashMap<>();
    long most = 0;
    for (JsonNode member : members) {
      int hash = member.isContainer() ? 0 : hash(member);
      most = Math.max(most, byHash.merge(hash, deepSize(member), Long::sum));
    }
    return most;
  }

  private static long size(JsonNode value) {
    return value.isString() ? value.stringValue().length() / CHARACTERS_PER_STEP : value.size();
  }

  private static long deepSize(JsonNode value) {
    long steps = 1 + size(value);
    for (JsonNode member : value) {
      steps += deepSize(member);
    }
    return steps;
  }

  /** Dividing long numbers, and converting them, takes quadratic time. */
  private static long squaredDigits(JsonNode value) {
    if (!value.isBigDecimal() && !value.isBigInteger()) {
      return 0;
    }
    BigDecimal number = value.decimalValue();
    long digits = number.precision() + Math.abs((long) number.scale());
    return digits * digits / CHARACTERS_PER_STEP;
  }

  /** Items with equal hashes, which a writer can craft, are compared pairwise. */
  private static long comparisons(JsonNode array) {
    Map<Integer, Integer> byHash = new HashMap<>();
    long steps = 0;
    for (JsonNode item : array) {
      steps += (Steps.KEYWORD + deepSize(item)) * byHash.merge(hash(item), 1, Integer::sum);
    }
    return steps;
  }

  /** The hash of the validator's sets, in which equal numbers are equal whatever their scale. */
  private static int hash(JsonNode value) {
    if (value.isArray()) {
      return value
          .valueStream()
          .mapToInt(CountedKeyword::hash)
          .reduce(1, (sum, next) -> 31 * sum + next);
    } else if (value.isObject()) {
      return value
          .propertyStream()
          .mapToInt(one -> one.getKey().hashCode() ^ hash(one.getValue()))
          .sum();
    } else if (value.canConvertToLong()) {
      return Long.hashCode(value.longValue());
    } else if (!value.isNumber()) {
      return value.hashCode();
    }
    BigDecimal exact = value.decimalValue();
    double rounded = exact.doubleValue();
    return Double.isFinite(rounded) && BigDecimal.valueOf(rounded).compareTo(exact) == 0
        ? Double.hashCode(rounded)
        : exact.stripTrailingZeros().hashCode();
  }

  @Override
  public void validate(ExecutionContext context, JsonNode value, JsonNode root, NodePath at) {
    if (!value.isArray() && getKeyword().equals("uniqueItems")) {
      return; // The validator would compare the values of an object.
    }
    long steps = stepsFor.applyAsLong(value);
    if (context.isUnevaluatedPropertiesPresent() || context.isUnevaluatedItemsPresent()) {
      // The validator iterates over all annotations collected for this value.
      steps +=
          (long) Steps.KEYWORD
              * context.getAnnotations().asMap().getOrDefault(at, List.of()).size();
    }
    ((CountedExecution) context).take(steps);
    validator.validate(context, value, root, at);
  }

  @Override
  public String getKeyword() {
    return validator.getKeyword();
  }

  @Override
  public SchemaLocation getSchemaLocation() {
    return validator.getSchemaLocation();
  }
}
