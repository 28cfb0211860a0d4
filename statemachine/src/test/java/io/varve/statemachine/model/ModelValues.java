package io.varve.statemachine.model;

import com.google.common.base.Ascii;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexField;
import io.varve.statemachine.StoredEvent;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.StringNode;

/** An event's values in an index, extracted with Jackson. */
public record ModelValues(Set<String> values, boolean unindexable) {
  private static final ObjectMapper JSON = new ObjectMapper();

  static ModelValues of(IndexDefinition index, StoredEvent event) {
    Set<String> values = new HashSet<>();
    boolean unindexable = false;
    for (IndexField field : index.getFieldsList()) {
      if (!applies(field, event.type()) || event.type().startsWith("_varve/")) {
        continue;
      }
      JsonNode found = find(field, event);
      for (JsonNode one : found.isArray() ? found : List.of(found)) {
        if (one.isString() && one.asString().getBytes(StandardCharsets.UTF_8).length <= 512) {
          values.add(fold(index, one.asString()));
        } else if (one.canConvertToExactIntegral()) {
          values.add(one.bigIntegerValue().toString());
        } else {
          unindexable |= !one.isNull() && !one.isMissingNode();
        }
      }
    }
    values.remove("");
    return new ModelValues(values, unindexable);
  }

  static boolean has(IndexDefinition index, StoredEvent event, String value) {
    return of(index, event).values.contains(fold(index, value));
  }

  static boolean applies(IndexField field, String type) {
    return field.getTypesCount() == 0 || field.getTypesList().contains(type);
  }

  private static JsonNode find(IndexField field, StoredEvent event) {
    try {
      return switch (field.getPlaceCase()) {
        case DATA -> at(JSON.readTree(event.data().toStringUtf8()), field.getData());
        case METADATA -> at(JSON.readTree(event.metadata().toStringUtf8()), field.getMetadata());
        default -> StringNode.valueOf(event.id());
      };
    } catch (JacksonException notJson) {
      // Objects are unindexable too.
      return JSON.createObjectNode();
    }
  }

  /**
   * Like {@link JsonNode#at}, but a name that meets an array's elements yields something
   * unindexable.
   */
  public static JsonNode at(JsonNode json, String pointer) {
    for (JsonPointer to = JsonPointer.compile(pointer); !to.matches(); to = to.head()) {
      JsonNode parent = json.at(to.head());
      if (parent.isArray()
          && !parent.isEmpty()
          && !to.last().getMatchingProperty().matches("[0-9]+")) {
        return JSON.createObjectNode();
      }
    }
    return json.at(pointer);
  }

  private static String fold(IndexDefinition index, String value) {
    return index.getIgnoreCase() ? Ascii.toLowerCase(value) : value;
  }
}
