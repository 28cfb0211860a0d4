package io.varve.node.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Set;

/**
 * What the holder of a token may do.
 *
 * @param name what people call the token
 * @param rights at least one
 * @param prefixes of the sources that the rights are for, at most 64; none = all sources
 */
public record Grant(String name, Set<Right> rights, List<String> prefixes) {
  /** That of a caller with a node's certificate. */
  public static final Grant NODE = new Grant("(node)", Set.of(Right.ADMINISTER), List.of());

  static final Grant CONFIGURED_ADMINISTRATOR =
      new Grant("(administrator)", Set.of(Right.ADMINISTER), List.of());
  static final Grant CONFIGURED_GATEWAY = new Grant("(gateway)", Set.of(Right.GATEWAY), List.of());
  static final Grant CONFIGURED_BACKUP = new Grant("(backup)", Set.of(Right.BACKUP), List.of());

  private static final int MAX_PREFIXES = 64;
  private static final int MAX_PREFIX_BYTES = 512;

  public Grant {
    rights = Set.copyOf(rights);
    prefixes = List.copyOf(prefixes);
    if (rights.isEmpty()) {
      throw new IllegalArgumentException("a token needs at least one right");
    }
    if (prefixes.size() > MAX_PREFIXES) {
      throw new IllegalArgumentException(
          "a token has at most " + MAX_PREFIXES + " prefixes: " + prefixes.size());
    }
    if (!prefixes.isEmpty() && rights.stream().anyMatch(right -> right.includes(Right.GATEWAY))) {
      throw new IllegalArgumentException("the rights gateway and administer take no prefixes");
    }
    if (!prefixes.isEmpty() && rights.contains(Right.BACKUP)) {
      throw new IllegalArgumentException(
          "the right backup takes no prefixes: a backup has all sources");
    }
    for (String prefix : prefixes) {
      if (prefix.isEmpty()
          || prefix.endsWith("*")
          || prefix.getBytes(UTF_8).length > MAX_PREFIX_BYTES) {
        throw new IllegalArgumentException(
            "a prefix is the first 1 to "
                + MAX_PREFIX_BYTES
                + " bytes of sources, without '*': '"
                + prefix
                + "'");
      }
    }
  }

  /** Whether one of its rights is, or includes, this one. */
  public boolean has(Right wanted) {
    for (Right right : rights) {
      if (right.includes(wanted)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether its rights are for all sources that begin with this; empty = for all that there are.
   */
  boolean covers(String source) {
    for (String prefix : prefixes) {
      if (source.startsWith(prefix)) {
        return true;
      }
    }
    return prefixes.isEmpty();
  }
}
