package io.varve.node.schemas;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.ibm.icu.text.UnicodeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the parts of a pattern that match one character: literals, escapes and classes. */
final class CharacterParser {

  static final String BACK_REFERENCE = "a back-reference, which is not supported";

  private static final Pattern SHORTHAND = Pattern.compile("\\\\([dswDSW])");
  private static final Pattern PROPERTY =
      Pattern.compile("\\\\([pP])(?:\\{(\\^)?([\\w=]+)\\}|(\\w))");
  private static final Pattern POSIX = Pattern.compile("\\[:(\\^)?([a-z]+):\\]");
  private static final Pattern SURROGATES =
      Pattern.compile("u([dD][89abAB]\\p{XDigit}{2})\\\\u([dD][c-fC-F]\\p{XDigit}{2})");
  private static final Pattern HEX =
      Pattern.compile(
          "x\\p{XDigit}{2}|u\\p{XDigit}{4}|[ux]\\{0*(?:10\\p{XDigit}{4}|\\p{XDigit}{1,5})\\}");
  private static final Pattern OCTAL = Pattern.compile("[0-7]{2,3}|0");
  private static final Pattern CONTROL = Pattern.compile("c[A-Za-z]");

  private final PatternScanner in;
  private final SchemaDialect dialect;
  private final boolean re2Brackets;

  /**
   * Creates a parser.
   *
   * @param re2Brackets whether {@code []a]}, {@code [[:alpha:]]} and a lone {@code ]} are read as
   *     in RE2. In ECMAScript they are errors, and {@code []} and {@code [^]} are whole classes.
   */
  CharacterParser(PatternScanner in, SchemaDialect dialect, boolean re2Brackets) {
    this.in = in;
    this.dialect = dialect;
    this.re2Brackets = re2Brackets;
  }

  /** Returns the characters that the next part matches. The set may be shared. */
  UnicodeSet parse(boolean ignoreCase) {
    if (in.accept("[")) {
      return bracketed(ignoreCase);
    }
    if (in.sees("]") && !re2Brackets) {
      throw new IllegalArgumentException("an unmatched ]");
    }
    UnicodeSet named = named(ignoreCase);
    if (named != null) {
      return named;
    }
    int character = character();
    return range(character, character, ignoreCase);
  }

  private UnicodeSet bracketed(boolean ignoreCase) {
    boolean negated = in.accept("^");
    UnicodeSet set = new UnicodeSet();
    if (re2Brackets) {
      set.addAll(member(ignoreCase));
    }
    while (!in.accept("]")) {
      set.addAll(member(ignoreCase));
    }
    return negateIf(negated, set.compact());
  }

  private UnicodeSet member(boolean ignoreCase) {
    MatchResult posix = re2Brackets ? in.accept(POSIX) : null;
    if (posix != null) {
      return negateIf(posix.group(1) != null, CharacterSets.posix(posix.group(2), ignoreCase));
    }
    UnicodeSet named = named(ignoreCase);
    if (named != null) {
      return named;
    }
    int low = character();
    return range(low, !in.sees("-]") && in.accept("-") ? character() : low, ignoreCase);
  }

  private @Nullable UnicodeSet named(boolean ignoreCase) {
    MatchResult token = in.accept(SHORTHAND);
    if (token != null) {
      char letter = token.group(1).charAt(0);
      return negateIf(
          Character.isUpperCase(letter),
          CharacterSets.shorthand(Character.toLowerCase(letter), dialect, ignoreCase));
    }
    token = in.accept(PROPERTY);
    if (token == null) {
      return null;
    }
    String name = token.group(token.group(3) == null ? 4 : 3);
    return negateIf(
        token.group(1).equals("P") == (token.group(2) == null),
        CharacterSets.property(name, dialect, ignoreCase));
  }

  private UnicodeSet range(int low, int high, boolean ignoreCase) {
    if (high < low) {
      throw new IllegalArgumentException("a range out of order");
    }
    return ignoreCase ? CharacterSets.foldedRange(low, high, dialect) : new UnicodeSet(low, high);
  }

  private int character() {
    if (!in.accept("\\")) {
      return in.next();
    }
    MatchResult token = dialect == SchemaDialect.RE2 ? null : in.accept(SURROGATES);
    if (token != null) {
      return Character.toCodePoint((char) hex(token.group(1)), (char) hex(token.group(2)));
    }
    token = in.accept(HEX);
    if (token != null) {
      return hex(token.group());
    }
    token = in.accept(OCTAL);
    if (token != null) {
      return Integer.parseInt(token.group(), 8);
    }
    token = in.accept(CONTROL);
    return token != null ? token.group().charAt(1) % 32 : escaped(in.next());
  }

  private static int escaped(int character) {
    int afterBell = "abtnvfr".indexOf(character);
    if (afterBell >= 0) {
      return Ascii.BEL + afterBell;
    }
    if ("123456789k".indexOf(character) >= 0) {
      throw new IllegalArgumentException(BACK_REFERENCE);
    }
    if (character <= Ascii.MAX && Character.isLetter(character)) {
      throw new IllegalArgumentException("the invalid escape \\" + (char) character);
    }
    return character;
  }

  private static int hex(String escape) {
    return Integer.parseInt(CharMatcher.anyOf("ux{}").removeFrom(escape), 16);
  }

  private static UnicodeSet negateIf(boolean negated, UnicodeSet set) {
    return negated ? CharacterSets.not(set) : set;
  }
}
