package io.varve.node.schemas;

import com.google.common.base.Strings;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import com.networknt.schema.regex.RegularExpression;
import java.util.ArrayDeque;
import java.util.Deque;

/** A schema's regular expression, matched in linear time by RE2/J. */
final class LinearPattern implements RegularExpression {

  /** Approximate limit on a pattern's compiled instructions. */
  private static final int MAX_SIZE = 10_000;

  private static final int MAX_CHARACTERS = 1_000;

  /** Few of a pattern's instructions are active at a time. */
  private static final int INSTRUCTIONS_PER_STEP = 4;

  /** An escape, a class of characters, a counted repetition, or any other character. */
  private static final Pattern TOKEN =
      Pattern.compile(
          "(?s)\\\\[pPx]\\{[^}]*\\}|\\\\.|\\[\\^?\\]?(?:\\[:[a-z^]+:\\]|\\\\.|[^\\]\\\\])*\\]|\\{(\\d+)(?:,(\\d*))?\\}|.");

  private static final Pattern ESCAPE = Pattern.compile("(?s)\\\\(?:u([0-9A-Fa-f]{4})|.)");

  private final Pattern pattern;

  /**
   * Compiles a pattern.
   *
   * @throws IllegalArgumentException if it is invalid, is too large, or needs backtracking
   */
  LinearPattern(String source) {
    if (source.length() > MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "has a pattern of " + source.length() + " characters; the limit is " + MAX_CHARACTERS);
    }
    String translated = translate(source);
    if (expandedSize(translated) > MAX_SIZE) {
      throw new IllegalArgumentException(
          "has a pattern whose repetitions come to more than "
              + MAX_SIZE
              + " characters: "
              + source);
    }
    try {
      this.pattern = Pattern.compile(translated);
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          "has a pattern that cannot be used (look-around and back-references never can): "
              + e.getDescription()
              + ": "
              + source,
          e);
    }
  }

  /**
   * Converts ECMAScript code point escapes to RE2's, and rejects RE2's quoting, which hides groups.
   */
  private static String translate(String source) {
    StringBuilder result = new StringBuilder();
    int copied = 0;
    for (Matcher escape = ESCAPE.matcher(source); escape.find(); copied = escape.end()) {
      if (escape.group().equals("\\Q")) {
        throw new IllegalArgumentException(
            "has a pattern with \\Q, which JSON Schema lacks: " + source);
      }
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

  /** The number of compiled instructions. */
  int size() {
    return pattern.programSize();
  }

  /** Does not throw at the limit: the validator would log that as an error of its own. */
  @Override
  public boolean matches(String text) {
    long steps = (text.length() + 1L) * (1 + size() / INSTRUCTIONS_PER_STEP);
    return Steps.current().afford(Steps.KEYWORD + steps) && pattern.matcher(text).find();
  }
}
