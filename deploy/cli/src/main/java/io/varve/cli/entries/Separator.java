package io.varve.cli.entries;

import java.util.Optional;

/** Detects a table's cell separator. */
final class Separator {
  private static final char[] KNOWN = {',', ';', '\t', '|'};

  private Separator() {}

  /** Returns the header's most frequent unquoted separator, if any. */
  static Optional<Character> in(String header) {
    Optional<Character> best = Optional.empty();
    long max = 0;
    for (char separator : KNOWN) {
      long count = count(header, separator);
      if (count > max) {
        max = count;
        best = Optional.of(separator);
      }
    }
    return best;
  }

  private static long count(String header, char separator) {
    long count = 0;
    boolean quoted = false;
    for (int i = 0; i < header.length(); i++) {
      char character = header.charAt(i);
      quoted ^= character == '"';
      if (!quoted && character == separator) {
        count++;
      }
    }
    return count;
  }
}
