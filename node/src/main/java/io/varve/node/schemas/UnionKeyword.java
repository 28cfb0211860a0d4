package io.varve.node.schemas;

import com.networknt.schema.Error;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.keyword.BaseKeywordValidator;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.path.NodePath;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;

/**
 * Checks {@code oneOf} and {@code anyOf}. Unlike the validator's own, it skips the branches that a
 * {@link Discriminator} rules out, and reports the error of the branch that came closest.
 */
final class UnionKeyword extends BaseKeywordValidator {

  /** Prefers a branch that fails deeper in the value, and then one with fewer errors. */
  private static final Comparator<List<Error>> CLOSEST_FIRST =
      Comparator.<List<Error>>comparingInt(
              errors -> -Violations.location(errors.get(0)).getNameCount())
          .thenComparingInt(List::size);

  private final List<Schema> branches = new ArrayList<>();
  private final boolean exactlyOne;
  private Discriminator discriminator = Discriminator.NONE;

  UnionKeyword(Keyword keyword, SchemaLocation location, JsonNode argument, Schema parent) {
    super(keyword, argument, location, parent, parent.getSchemaContext());
    this.exactlyOne = keyword.getValue().equals("oneOf");
    for (JsonNode branch : argument) {
      branches.add(schemaContext.newSchema(location.append(branches.size()), branch, parent));
    }
  }

  /** Called by the compiler once all references are resolved. */
  void findDiscriminator(Discriminator.Finder finder) {
    discriminator = finder.find(branches);
  }

  @Override
  public void validate(ExecutionContext context, JsonNode value, JsonNode root, NodePath at) {
    boolean needsAll =
        exactlyOne
            || context.isUnevaluatedItemsPresent()
            || context.isUnevaluatedPropertiesPresent();
    List<List<Error>> failures = new ArrayList<>();
    if (discriminator.isUnknown(value)) {
      failures.add(
          List.of(
              failure(
                  at.append(discriminator.property()),
                  () -> "must be one of " + discriminator.tags())));
    }
    int matched = -1;
    for (int i = 0; i < branches.size() && (matched < 0 || needsAll); i++) {
      if (discriminator.rulesOut(i, value)) {
        continue;
      }
      List<Error> errors = errorsOf(i, context, value, root, at);
      if (!errors.isEmpty()) {
        failures.add(errors);
      } else if (exactlyOne && matched >= 0) {
        String both = matched + " and " + i;
        context.addError(failure(at, () -> "must match only one branch, but matches " + both));
        return;
      } else {
        matched = i;
      }
    }
    if (matched < 0) {
      Error closest = Collections.min(failures, CLOSEST_FIRST).get(0);
      context.addError(
          exactlyOne ? failure(Violations.location(closest), closest::getMessage) : closest);
    }
  }

  private List<Error> errorsOf(
      int branch, ExecutionContext context, JsonNode value, JsonNode root, NodePath at) {
    List<Error> outer = context.getErrors();
    boolean failFast = context.isFailFast();
    context.setErrors(new ArrayList<>());
    context.setFailFast(false);
    context.evaluationPathAddLast(branch);
    try {
      branches.get(branch).validate(context, value, root, at);
      return context.getErrors();
    } finally {
      context.evaluationPathRemoveLast();
      context.setFailFast(failFast);
      context.setErrors(outer);
    }
  }

  private Error failure(NodePath at, Supplier<String> message) {
    return Error.builder()
        .keyword(getKeyword())
        .instanceLocation(at)
        .messageSupplier(message)
        .build();
  }
}
