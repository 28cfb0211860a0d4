package io.varve.config;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;

/** Suggests the closest match for a misspelled key. */
final class NameSuggestions {

  private NameSuggestions() {}

  /** Shorter prefixes match too many keys. */
  private static final int MIN_SHORTENED = 3;

  /**
   * Returns the candidate with the smallest edit distance, if it is close enough. Ignores case, '-'
   * and '_', and treats a prefix as close: {@code data-dir} matches {@code dataDirectory}.
   */
  static Optional<String> to(String written, Collection<String> candidates) {
    String best = "";
    int min = Integer.MAX_VALUE;
    for (String candidate : candidates) {
      int edits = distance(letters(written), letters(candidate));
      if (edits < min) {
        min = edits;
        best = candidate;
      }
    }
    return min <= Math.max(2, written.length() / 4) ? Optional.of(best) : Optional.empty();
  }

  private static String letters(String key) {
    return key.replaceAll("[-_]", "").toLowerCase(Locale.ROOT);
  }

  private static int distance(String from, String to) {
    boolean shortened = from.startsWith(to) || to.startsWith(from);
    return shortened && Math.min(from.length(), to.length()) >= MIN_SHORTENED
        ? Math.min(1, edits(from, to))
        : edits(from, to);
  }

  /** The Levenshtein distance. */
  private static int edits(String from, String to) {
    int[] row = new int[to.length() + 1];
    for (int j = 0; j <= to.length(); j++) {
      row[j] = j;
    }
    for (int i = 1; i <= from.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= to.length(); j++) {
        int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
      }
    }
    return row[to.length()];
  }
}
