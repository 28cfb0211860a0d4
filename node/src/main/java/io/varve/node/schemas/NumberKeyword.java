package io.varve.node.schemas;

import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.keyword.BaseKeywordValidator;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.path.NodePath;
import java.math.BigDecimal;
import java.util.Locale;
import tools.jackson.databind.JsonNode;

/**
 * Checks a numeric keyword exactly. The validator's own convert to {@code long} or {@code double}.
 */
final class NumberKeyword extends BaseKeywordValidator {

  private final BigDecimal argument;

  NumberKeyword(Keyword keyword, SchemaLocation location, JsonNode argument, Schema parent) {
    super(keyword, argument, location, parent, parent.getSchemaContext());
    this.argument = argument.decimalValue();
  }

  @Override
  public void validate(ExecutionContext context, JsonNode value, JsonNode root, NodePath at) {
    if (value.isNumber() && !holds(value.decimalValue())) {
      context.addError(
          error().instanceLocation(at).locale(Locale.ROOT).arguments(argument.toString()).build());
    }
  }

  private boolean holds(BigDecimal number) {
    return switch (getKeyword()) {
      case "minimum" -> number.compareTo(argument) >= 0;
      case "maximum" -> number.compareTo(argument) <= 0;
      case "exclusiveMinimum" -> number.compareTo(argument) > 0;
      case "exclusiveMaximum" -> number.compareTo(argument) < 0;
      default -> argument.signum() == 0 || number.remainder(argument).signum() == 0;
    };
  }
}
