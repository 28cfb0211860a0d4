package io.varve.gateway.http;

import io.varve.client.internal.json.Json;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import tools.jackson.core.JsonParser;
import tools.jackson.core.TokenStreamContext;

/** Locates JSON that is nested too deeply. */
public final class Nesting {

  /** Enough for {@code events[0].data}; deeper levels belong to the payload. */
  private static final int NAMED_LEVELS = 3;

  private Nesting() {}

  /**
   * Returns the path, up to three levels such as {@code events[0].data}, at which a parser exceeded
   * the limit; empty if it failed for another reason.
   */
  public static Optional<String> tooDeepAt(JsonParser parser) {
    TokenStreamContext context = parser.streamReadContext();
    if (context.getNestingDepth() <= Json.MAX_DEPTH) {
      return Optional.empty();
    }
    Deque<TokenStreamContext> fromTheTop = new ArrayDeque<>();
    for (; context != null && !context.inRoot(); context = context.getParent()) {
      fromTheTop.push(context);
    }
    StringBuilder path = new StringBuilder();
    fromTheTop.stream()
        .limit(NAMED_LEVELS)
        .forEach(level -> {
          if (level.inArray()) {
            path.append('[').append(level.getCurrentIndex()).append(']');
          } else {
            path.append(path.length() == 0 ? "" : ".").append(level.currentName());
          }
        });
    return Optional.of(path.indexOf("[") == 0 ? Bodies.BODY : path.toString());
  }

  /** Returns the error message for excessive nesting at a path. */
  public static String tooDeep(String path) {
    return "'"
        + path
        + "' is nested too deeply (limit "
        + Json.MAX_DEPTH
        + " levels of objects and arrays)";
  }
}
