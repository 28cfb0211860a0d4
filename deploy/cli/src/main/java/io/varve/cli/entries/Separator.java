package io.varve.cli.entries;

import java.util.Optional;

/** What stands between the cells of a table. */
final class Separator {
  private static final char[] KNOWN = {',', ';', '\t', '|'};

  private Separator() {}

  /** The one that a header has most of, outside of quotes; empty = it has none. */
  static Optional<Character> in(String header) {
    Optional<Character> best = Optional.empty();
    long most = 0;
    for (char separator : KNOWN) {
      long count = count(header, separator);
      if (count > most) {
        most = count;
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
