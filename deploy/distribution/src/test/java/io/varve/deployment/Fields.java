package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.stream.Stream;

/**
 * A manifest's object that forgets what is read of it, so that what nobody has read is left over.
 */
record Fields(JsonNode json) {
  static Fields copyOf(JsonNode json) {
    return new Fields(json.deepCopy());
  }

  /** A part, by names with slashes between; it need not be there. */
  Fields at(String path) {
    return new Fields(json.at("/" + path));
  }

  boolean isThere() {
    return !json.isMissingNode();
  }

  List<Fields> each(String path) {
    return at(path).json.valueStream().map(Fields::new).toList();
  }

  /** Reads a part as a whole. */
  JsonNode take(String path) {
    JsonPointer pointer = JsonPointer.compile("/" + path);
    JsonNode value = json.at(pointer);
    if (!value.isMissingNode()) {
      ((ObjectNode) json.at(pointer.head())).remove(pointer.last().getMatchingProperty());
    }
    return value;
  }

  String text(String path) {
    return take(path).asText();
  }

  List<String> texts(String path) {
    return take(path).valueStream().map(JsonNode::asText).toList();
  }

  /** Reads a field of which only one value is implemented. */
  void require(String path, String value) {
    assertThat(text(path)).as("the stand-in's only value of " + path).isEqualTo(value);
  }

  void assertAllRead() {
    assertThat(unread("", json)).as("fields that the stand-in does not implement").isEmpty();
  }

  private static Stream<String> unread(String path, JsonNode node) {
    if (node.isObject()) {
      return node.propertyStream()
          .flatMap(field -> unread(path + "/" + field.getKey(), field.getValue()));
    }
    return node.isArray()
        ? node.valueStream().flatMap(item -> unread(path, item))
        : Stream.of(path);
  }
}
