package io.varve.node.schemas;

import com.google.common.base.Strings;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayDeque;
import java.util.Deque;

/** Accepts only the patterns that nodes of format level 4, which match with RE2/J, compile. */
final class Re2Syntax {

  /** Approximate limit on a pattern's compiled instructions. */
  private static final int MAX_SIZE = 10_000;

  /** An escape, a class of characters, a counted repetition, or any other character. */
  private static final Pattern TOKEN =
      Pattern.compile(
          "(?s)\\\\[pPx]\\{[^}]*\\}|\\\\.|\\[\\^?\\]?(?:\\[:[a-z^]+:\\]|\\\\.|[^\\]\\\\])*\\]|\\{(\\d+)(?:,(\\d*))?\\}|.");

  private static final Pattern ESCAPE = Pattern.compile("(?s)\\\\(?:u([0-9A-Fa-f]{4})|.)");

  private Re2Syntax() {}

  /**
   * Returns the number of instructions that such a node counts for a pattern.
   *
   * @throws IllegalArgumentException if it would refuse the pattern
   */
  static int programSize(String source) {
    String translated = translate(source);
    if (expandedSize(translated) > MAX_SIZE) {
      throw new IllegalArgumentException(
          "has a pattern whose repetitions come to more than "
              + MAX_SIZE
              + " characters: "
              + source);
    }
    try {
      return Pattern.compile(translated).programSize();
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          "has a pattern beyond RE2's syntax: " + e.getDescription() + ": " + source, e);
    }
  }

  /** Converts ECMAScript code point escapes to RE2's. */
  private static String translate(String source) {
    StringBuilder result = new StringBuilder();
    int copied = 0;
    for (Matcher escape = ESCAPE.matcher(source); escape.find(); copied = escape.end()) {
      result.append(source, copied, escape.start());
      result.append(escape.group(1) == null ? escape.group() : "\\x{" + escape.group(1) + "}");
    }
    return result.append(source, copied, source.length()).toString();
  }

  /** RE2/J unrolls counted repetitions, including nested ones, without any limit. */
  private static double expandedSize(String source) {
    Deque<Double> outer = new ArrayDeque<>();
    double group = 0;
    double last = 0;
    for (Matcher token = TOKEN.matcher(source); token.find(); ) {
      if (token.group(1) != null) {
        String max = Strings.isNullOrEmpty(token.group(2)) ? token.group(1) : token.group(2);
        double times = Math.max(1, Double.parseDouble(max));
        group += last * (times - 1);
        last *= times;
      } else if (token.group().equals("(")) {
        outer.push(group);
        group = 0;
      } else if (token.group().equals(")") && !outer.isEmpty()) {
        last = group + 1;
        group = outer.pop() + last;
      } else {
        last = "*+?".contains(token.group()) ? last + 1 : 1;
        group++;
      }
    }
    return group;
  }
}
