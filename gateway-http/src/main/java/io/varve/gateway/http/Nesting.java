package io.varve.gateway.http;

import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.StreamReadConstraints;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** Limits JSON nesting depth and locates violations. */
public final class Nesting {

  /** The maximum depth of objects and arrays, counted from the root. */
  public static final int MAX_DEPTH = 1_000;

  /** Enough for {@code events[0].data}; deeper levels belong to the payload. */
  private static final int NAMED_LEVELS = 3;

  private Nesting() {}

  /** Makes the factory's parsers enforce {@link #MAX_DEPTH}. */
  public static JsonFactoryBuilder bounded(JsonFactoryBuilder factory) {
    return factory.streamReadConstraints(
        StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build());
  }

  /**
   * Returns the path, up to three levels such as {@code events[0].data}, at which a parser exceeded
   * the limit; empty if it failed for another reason.
   */
  public static Optional<String> tooDeepAt(JsonParser parser) {
    JsonStreamContext context = parser.getParsingContext();
    if (context.getNestingDepth() <= MAX_DEPTH) {
      return Optional.empty();
    }
    Deque<JsonStreamContext> fromTheTop = new ArrayDeque<>();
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
            path.append(path.length() == 0 ? "" : ".").append(level.getCurrentName());
          }
        });
    return Optional.of(path.indexOf("[") == 0 ? Bodies.BODY : path.toString());
  }

  /** Returns the error message for excessive nesting at a path. */
  public static String tooDeep(String path) {
    return "'"
        + path
        + "' is nested too deeply (limit "
        + MAX_DEPTH
        + " levels of objects and arrays)";
  }
}
