package io.varve.node.schemas;

import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A position in a pattern's source. The {@code accept} methods advance only if they match. */
final class PatternScanner {

  private final String source;
  private int at;

  PatternScanner(String source) {
    this.source = source;
  }

  boolean atEnd() {
    return at == source.length();
  }

  boolean sees(String text) {
    return source.startsWith(text, at);
  }

  boolean accept(String text) {
    boolean found = sees(text);
    at += found ? text.length() : 0;
    return found;
  }

  @Nullable MatchResult accept(Pattern token) {
    Matcher matcher = token.matcher(source).region(at, source.length());
    if (!matcher.lookingAt()) {
      return null;
    }
    at = matcher.end();
    return matcher;
  }

  int next() {
    if (atEnd()) {
      throw new IllegalArgumentException("an unfinished escape or a missing closing ]");
    }
    int character = source.codePointAt(at);
    at += Character.charCount(character);
    return character;
  }
}
