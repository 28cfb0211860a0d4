package io.varve.client.internal.text;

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
    if (indexOfUnpairedSurrogate(name, 0) >= 0) {
      throw new IllegalArgumentException(
          field + " is not valid Unicode: it contains an unpaired surrogate");
    }
    return name;
  }

  /** Checks each name, and returns an immutable list of them. */
  public static List<String> requireAll(List<String> names, String field) {
    List<String> copy = List.copyOf(names);
    copy.forEach(name -> require(name, field));
    return copy;
  }

  /** Returns the index of the first unpaired surrogate at or after {@code from}, or -1. */
  public static int indexOfUnpairedSurrogate(String text, int from) {
    for (int i = from; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        if (Character.isBmpCodePoint(text.codePointAt(i))) {
          return i;
        }
        i++;
      }
    }
    return -1;
  }
}
