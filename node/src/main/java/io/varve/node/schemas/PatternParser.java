package io.varve.node.schemas;

import com.google.common.base.CharMatcher;
import com.google.common.base.Strings;
import com.ibm.icu.text.UnicodeSet;
import io.varve.node.schemas.PatternProgram.Assertion;
import io.varve.node.schemas.PatternProgram.Term;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the structure of a pattern, in the syntax of ECMAScript (with the flag u) or of RE2. */
final class PatternParser {

  private static final Pattern QUANTIFIER = quantifier("\\d+");

  /** RE2 reads a count with a leading zero as literal text. */
  private static final Pattern RE2_QUANTIFIER = quantifier("0|[1-9]\\d*");

  private static final String FLAGS = "\\(\\?([imsU]*)(?:-([imsU]+))?";
  private static final Pattern SET_FLAGS = Pattern.compile(FLAGS + "\\)");
  private static final Pattern GROUP = Pattern.compile(FLAGS + ":|\\(\\?[=!]");
  private static final Pattern CAPTURE = Pattern.compile("\\((?:\\?P?<[\\p{L}\\w$]+>|(?!\\?))");

  private final PatternScanner in;
  private final SchemaDialect dialect;
  private final PatternProgram program;
  private final CharacterParser characters;
  private final Pattern quantifiers;
  private String flags = "";
  private int captures;

  private PatternParser(
      String source, SchemaDialect dialect, PatternProgram program, boolean re2Syntax) {
    this.in = new PatternScanner(source);
    this.dialect = dialect;
    this.program = program;
    this.quantifiers = re2Syntax ? RE2_QUANTIFIER : QUANTIFIER;
    this.characters = new CharacterParser(in, dialect, re2Syntax);
  }

  /**
   * Parses a whole pattern. Where the syntaxes conflict, the dialect's own is tried first.
   *
   * @throws IllegalArgumentException if it is invalid; the message follows "a pattern with"
   */
  static Term parse(String source, SchemaDialect dialect, PatternProgram program) {
    try {
      return new PatternParser(source, dialect, program, dialect == SchemaDialect.RE2).whole();
    } catch (IllegalArgumentException notEcmaScript) {
      return new PatternParser(source, dialect, program, true).whole();
    }
  }

  private static Pattern quantifier(String count) {
    return Pattern.compile("(?:[*+?]|\\{(" + count + ")(,(" + count + ")?)?\\})\\??");
  }

  private Term whole() {
    Term term = alternatives();
    if (!in.atEnd()) {
      throw new IllegalArgumentException("an unmatched )");
    }
    return term;
  }

  private Term alternatives() {
    Term term = sequence();
    while (in.accept("|")) {
      term = program.either(term, sequence());
    }
    return term;
  }

  private Term sequence() {
    List<Term> terms = new ArrayList<>();
    boolean repeated = false;
    while (!in.atEnd() && !in.sees("|") && !in.sees(")")) {
      MatchResult quantifier = in.accept(quantifiers);
      if (quantifier != null) {
        if (repeated || terms.isEmpty()) {
          throw new IllegalArgumentException("nothing to repeat before " + quantifier.group());
        }
        terms.add(repeat(terms.remove(terms.size() - 1), quantifier));
      } else if (!applyFlags(in.accept(SET_FLAGS))) {
        terms.add(in.sees("(") ? group() : atom());
      }
      repeated = quantifier != null;
    }
    return program.sequence(terms);
  }

  private Term repeat(Term term, MatchResult quantifier) {
    char sign = quantifier.group().charAt(0);
    if (sign != '{') {
      return program.repeat(term, sign == '+' ? 1 : 0, sign == '?' ? 1 : PatternProgram.UNBOUNDED);
    }
    int min = count(quantifier.group(1));
    if (quantifier.group(3) == null) {
      return program.repeat(
          term, min, quantifier.group(2) == null ? min : PatternProgram.UNBOUNDED);
    }
    int max = count(quantifier.group(3));
    if (max < min) {
      throw new IllegalArgumentException("counts out of order in " + quantifier.group());
    }
    return program.repeat(term, min, max);
  }

  /** Saturates instead of overflowing. */
  private static int count(String digits) {
    return (int) Double.parseDouble(digits);
  }

  private boolean applyFlags(@Nullable MatchResult token) {
    if (token != null && token.group(1) != null) {
      flags =
          CharMatcher.anyOf(Strings.nullToEmpty(token.group(2))).removeFrom(flags + token.group(1));
    }
    return token != null;
  }

  private Term group() {
    String outerFlags = flags;
    boolean positive = in.sees("(?=");
    boolean negative = in.sees("(?!");
    if (in.accept(CAPTURE) != null) {
      captures++;
    } else if (!applyFlags(in.accept(GROUP))) {
      throw new IllegalArgumentException(
          in.sees("(?<=") || in.sees("(?<!")
              ? "a look-behind, which is not supported"
              : "an invalid group");
    }
    Term term = alternatives();
    if (!in.accept(")")) {
      throw new IllegalArgumentException("a missing closing )");
    }
    flags = outerFlags;
    return positive || negative ? program.lookAhead(term, positive) : term;
  }

  private Term atom() {
    Assertion assertion = assertion();
    if (assertion != null) {
      return program.assertion(assertion);
    }
    // Beyond the number of groups, two digits are an octal escape of RE2.
    for (int group = 10; dialect != SchemaDialect.RE2 && group <= captures; group++) {
      if (in.sees("\\" + group)) {
        throw new IllegalArgumentException(CharacterParser.BACK_REFERENCE);
      }
    }
    return program.characters(
        in.accept(".")
            ? CharacterSets.not(
                flags.contains("s") ? UnicodeSet.EMPTY : CharacterSets.lineEnds(dialect))
            : characters.parse(flags.contains("i")));
  }

  private @Nullable Assertion assertion() {
    boolean multiline = flags.contains("m");
    if (in.accept("\\A") || (!multiline && in.accept("^"))) {
      return PatternProgram.TEXT_START;
    }
    if (in.accept("\\z") || (!multiline && in.accept("$"))) {
      return (input, at) -> input.charAt(at) < 0;
    }
    int offset = in.sees("^") ? -1 : 0;
    if (in.accept("^") || in.accept("$")) {
      UnicodeSet lineEnds = CharacterSets.lineEnds(dialect);
      return (input, at) ->
          input.charAt(at + offset) < 0 || lineEnds.contains(input.charAt(at + offset));
    }
    boolean boundary = in.accept("\\b");
    if (boundary || in.accept("\\B")) {
      return (input, at) -> boundary == (isWord(input.charAt(at - 1)) != isWord(input.charAt(at)));
    }
    return null;
  }

  private static boolean isWord(int character) {
    return character >= 0 && CharacterSets.WORD.contains(character);
  }
}
