package io.varve.gateway.http;

import java.util.List;

/**
 * Matches lists of event types or tag names. A trailing {@code *} matches any suffix, and {@value
 * #NONE} alone matches nothing. An empty list is one that nobody has set.
 */
public final class AllowList {
  /** A word rather than an empty list, so that a variable, a flag and a form can say it too. */
  public static final String NONE = "none";

  private AllowList() {}

  /** Returns the text before a tag's first colon, or the whole tag. */
  public static String nameOfTag(String tag) {
    int colon = tag.indexOf(':');
    return colon < 0 ? tag : tag.substring(0, colon);
  }

  static boolean allows(List<String> list, String name) {
    return !list.equals(List.of(NONE))
        && list.stream()
            .anyMatch(entry ->
                entry.endsWith("*")
                    ? name.regionMatches(0, entry, 0, entry.length() - 1)
                    : entry.equals(name));
  }
}
