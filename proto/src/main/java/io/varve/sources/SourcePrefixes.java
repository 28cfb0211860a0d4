package io.varve.sources;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The rule for a source prefix that gives access. It applies when access is given, and not when it
 * is read: stored grants, shares and tokens may break it.
 */
public final class SourcePrefixes {
  /** A letter, combining mark or number of any script. */
  private static final Pattern OPEN_END = Pattern.compile("[\\p{L}\\p{M}\\p{N}]\\z");

  private SourcePrefixes() {}

  /** Explains how a prefix would also match other names; empty if it ends in a separator. */
  public static Optional<String> whyOpenEnded(String prefix) {
    return OPEN_END.matcher(prefix).find()
        ? Optional.of(
            ("the prefix '%1$s' would also give access to '%1$s0': end it with a separator, as in '%1$s/'."
                    + " To give access to one source, put it under a prefix of its own, as in '%1$s/main'")
                .formatted(prefix))
        : Optional.empty();
  }

  /** Throws {@link IllegalArgumentException} unless the prefix ends in a separator. */
  public static void requireSeparator(String prefix) {
    Optional<String> why = whyOpenEnded(prefix);
    if (why.isPresent()) {
      throw new IllegalArgumentException(why.get());
    }
  }
}
