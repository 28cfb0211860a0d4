package io.varve.client.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Objects;

/**
 * Checks names, such as sources and tags, before they are sent. UTF-8 encoding replaces an unpaired
 * surrogate with a question mark, so the request would reach the events of another name.
 */
public final class Names {

  private Names() {}

  /**
   * Returns the name.
   *
   * @throws IllegalArgumentException if it contains an unpaired surrogate
   */
  public static String require(String name, String field) {
    Objects.requireNonNull(name, field);
    for (int i = 0; i < name.length(); i++) {
      // Few names have any surrogate, so the others need no encoder.
      if (Character.isSurrogate(name.charAt(i))) {
        if (UTF_8.newEncoder().canEncode(name)) {
          break;
        }
        throw new IllegalArgumentException(
            field + " is not valid Unicode: it contains an unpaired surrogate");
      }
    }
    return name;
  }

  /** Checks each name, and returns an immutable list of them. */
  public static List<String> requireAll(List<String> names, String field) {
    List<String> copy = List.copyOf(names);
    copy.forEach(name -> require(name, field));
    return copy;
  }
}
