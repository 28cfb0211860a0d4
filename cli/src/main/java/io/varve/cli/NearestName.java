package io.varve.cli;

import java.util.Comparator;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Suggests the command or flag that a mistyped argument may mean. picocli's own suggestions list
 * every flag with the same first two letters.
 */
final class NearestName {
  private NearestName() {}

  /** A line to add to the error's message; empty if no name is close. */
  static String suggestion(ParameterException error) {
    if (!(error instanceof UnmatchedArgumentException unmatched)
        || unmatched.getUnmatched().isEmpty()) {
      return "";
    }
    String typed = unmatched.getUnmatched().get(0).split("=", 2)[0];
    CommandSpec command = error.getCommandLine().getCommandSpec();
    Stream<String> names =
        typed.startsWith("-")
            ? command.options().stream()
                .filter(flag -> !flag.hidden())
                .map(flag -> flag.longestName())
            : command.subcommands().keySet().stream();
    int letters = typed.replace("-", "").length();
    return names
        .filter(name -> !name.equals(typed))
        .filter(name ->
            distance(typed, name) <= letters / 3 || (letters >= 3 && name.startsWith(typed)))
        .min(Comparator.comparingInt(name -> distance(typed, name)))
        .map(name -> "\nDid you mean '" + name + "'?")
        .orElse("");
  }

  /** The edit distance, in which swapping two adjacent characters counts as one edit. */
  private static int distance(String a, String b) {
    int[][] edits = new int[a.length() + 1][b.length() + 1];
    for (int i = 0; i <= a.length(); i++) {
      for (int j = 0; j <= b.length(); j++) {
        if (i == 0 || j == 0) {
          edits[i][j] = i + j;
          continue;
        }
        int replaced = edits[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        edits[i][j] = Math.min(replaced, 1 + Math.min(edits[i - 1][j], edits[i][j - 1]));
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          edits[i][j] = Math.min(edits[i][j], edits[i - 2][j - 2] + 1);
        }
      }
    }
    return edits[a.length()][b.length()];
  }
}
