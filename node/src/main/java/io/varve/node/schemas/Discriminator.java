package io.varve.node.schemas;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Streams;
import com.networknt.schema.Schema;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.keyword.RefValidator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * The property whose {@code const} or {@code enum} tells a union's branches apart. Without it, a
 * tree of unions takes exponential time to check.
 *
 * @param tagsByBranch the values that each branch allows, as text; a branch that is absent allows
 *     any
 */
record Discriminator(String property, Map<Integer, Set<String>> tagsByBranch) {

  static final Discriminator NONE = new Discriminator("", Map.of());

  /** Whether a branch is certain to refuse a value. */
  boolean rulesOut(int branch, JsonNode value) {
    Set<String> tags = tagsByBranch.get(branch);
    JsonNode tag = value.path(property);
    return tags != null && isTag(tag) && !tags.contains(tag.asString());
  }

  /** Whether a value has a tag that no branch names. */
  boolean isUnknown(JsonNode value) {
    return !tagsByBranch.isEmpty()
        && tagsByBranch.keySet().stream().allMatch(branch -> rulesOut(branch, value));
  }

  List<String> tags() {
    return tagsByBranch.values().stream().distinct().flatMap(Set::stream).distinct().toList();
  }

  private static boolean isTag(JsonNode value) {
    return value.isString() || value.isIntegralNumber() || value.isBoolean();
  }

  /** Finds the discriminators of one document, reading each referenced schema once. */
  static final class Finder {
    private final IdentityHashMap<Schema, Map<String, Set<String>>> known = new IdentityHashMap<>();

    /** Picks the property in which most branches differ. */
    Discriminator find(List<Schema> branches) {
      Map<String, Map<Integer, Set<String>>> candidates = new LinkedHashMap<>();
      for (int i = 0; i < branches.size(); i++) {
        for (var tags : known.computeIfAbsent(target(branches.get(i)), Finder::tags).entrySet()) {
          candidates
              .computeIfAbsent(tags.getKey(), any -> new LinkedHashMap<>())
              .put(i, tags.getValue());
        }
      }
      Discriminator best = NONE;
      int mostKinds = 1;
      for (var candidate : candidates.entrySet()) {
        int kinds = new HashSet<>(candidate.getValue().values()).size();
        if (kinds > mostKinds) {
          mostKinds = kinds;
          best = new Discriminator(candidate.getKey(), candidate.getValue());
        }
      }
      return best;
    }

    private static Schema target(Schema branch) {
      for (KeywordValidator keyword : branch.getValidators()) {
        if (keyword instanceof RefValidator reference) {
          return reference.getSchemaRef().getSchema();
        }
      }
      return branch;
    }

    private static Map<String, Set<String>> tags(Schema branch) {
      Map<String, Set<String>> byProperty = new LinkedHashMap<>();
      for (var property : keyword(branch.getSchemaNode(), "properties").properties()) {
        JsonNode constant = keyword(property.getValue(), "const");
        Iterable<JsonNode> allowed =
            constant.isMissingNode() ? keyword(property.getValue(), "enum") : List.of(constant);
        Set<String> tags =
            Streams.stream(allowed)
                .map(value -> value.isNull() ? "null" : value.asString(""))
                .collect(ImmutableSet.toImmutableSet());
        if (!tags.isEmpty()) {
          byProperty.put(property.getKey(), tags);
        }
      }
      return byProperty;
    }

    /** Draft-07 ignores the keywords beside a {@code $ref}. */
    private static JsonNode keyword(JsonNode schema, String name) {
      return schema.has("$ref") ? JsonNodeFactory.instance.missingNode() : schema.path(name);
    }
  }
}
