package io.varve.cli.transfer.formats;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Detects a table's cell separator. */
final class Separator {
  private static final char[] KNOWN = {',', ';', '\t', '|'};

  private Separator() {}

  /** Returns the header's most frequent unquoted separator, if any. */
  static Optional<Character> in(String header) {
    Optional<Character> best = Optional.empty();
    int max = 0;
    for (char separator : KNOWN) {
      int count = split(header, separator).size() - 1;
      if (count > max) {
        max = count;
        best = Optional.of(separator);
      }
    }
    return best;
  }

  /** Splits a line roughly, dropping all quotes. Unlike a parser, it accepts any text. */
  static List<String> split(String line, char separator) {
    List<String> cells = new ArrayList<>();
    boolean quoted = false;
    for (int start = 0, i = 0; i <= line.length(); i++) {
      if (i == line.length() || (!quoted && line.charAt(i) == separator)) {
        cells.add(line.substring(start, i).replace("\"", "").strip());
        start = i + 1;
      } else {
        quoted ^= line.charAt(i) == '"';
      }
    }
    return cells;
  }
}
