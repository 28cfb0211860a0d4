package io.varve.statemachine.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.databind.ObjectMapper;

/** Erases fields of a JSON text at the offsets that Jackson's parser reports. */
public final class ModelRedaction {
  private static final ObjectMapper JSON = new ObjectMapper();

  private ModelRedaction() {}

  /** Returns the new text; empty if the erasure must be refused. */
  public static Optional<String> apply(String json, List<String> pointers) {
    if (json.isEmpty() || pointers.isEmpty()) {
      return Optional.of(json);
    }
    List<List<String>> paths = pointers.stream().map(ModelRedaction::tokens).toList();
    StringBuilder out = new StringBuilder();
    int copied = 0;
    try (JsonParser parser = JSON.createParser(json)) {
      do {
        JsonToken token = parser.nextToken();
        if (token == null) {
          return Optional.empty();
        }
        if (token == JsonToken.PROPERTY_NAME || token.isStructEnd()) {
          continue;
        }
        TokenStreamContext in = parser.streamReadContext();
        in = token.isStructStart() ? in.getParent() : in;
        List<String> at = path(in);
        if (in.inArray() && paths.stream().anyMatch(path -> namesMemberOfArray(path, at))) {
          return Optional.empty();
        }
        if (paths.stream().anyMatch(path -> path.size() == at.size() && leadsTo(path, at))) {
          int start = (int) parser.currentTokenLocation().getCharOffset();
          parser.skipChildren().finishToken();
          out.append(json, copied, start).append("null");
          copied = (int) parser.currentLocation().getCharOffset();
        }
      } while (!parser.streamReadContext().inRoot());
      return parser.nextToken() == null
          ? Optional.of(out + json.substring(copied))
          : Optional.empty();
    } catch (JacksonException notJson) {
      return Optional.empty();
    }
  }

  private static List<String> tokens(String pointer) {
    return Stream.of(pointer.substring(1).split("/", -1))
        .map(token -> token.replace("~1", "/").replace("~0", "~"))
        .toList();
  }

  private static List<String> path(TokenStreamContext context) {
    List<String> path = new ArrayList<>();
    for (TokenStreamContext in = context; !in.inRoot(); in = in.getParent()) {
      path.add(0, in.inArray() ? "" + in.getCurrentIndex() : in.currentName());
    }
    return path;
  }

  private static boolean leadsTo(List<String> path, List<String> at) {
    return IntStream.range(0, at.size())
        .allMatch(i -> path.get(i).equals("*") || path.get(i).equals(at.get(i)));
  }

  private static boolean namesMemberOfArray(List<String> path, List<String> element) {
    int last = element.size() - 1;
    return path.size() > last
        && leadsTo(path, element.subList(0, last))
        && !path.get(last).matches("\\*|[0-9]+");
  }
}
