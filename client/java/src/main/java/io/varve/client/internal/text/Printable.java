package io.varve.client.internal.text;

import java.util.HexFormat;

/**
 * Escapes control characters, line separators and bidirectional controls, to prevent terminal and
 * log injection. Uses JSON escapes, so a line of JSON keeps its meaning. Thread-safe.
 */
public final class Printable {

  private Printable() {}

  /** Escapes the text to a single line. */
  public static String line(String text) {
    return escape(text, "");
  }

  /** Escapes the text, keeping line feeds and tabs. */
  public static String lines(String text) {
    return escape(text, "\n\t");
  }

  private static String escape(String text, String kept) {
    StringBuilder escaped = null;
    int copied = 0;
    for (int i = 0; i < text.length(); i++) {
      char character = text.charAt(i);
      if (steers(character) && kept.indexOf(character) < 0) {
        escaped = escaped == null ? new StringBuilder(text.length() + 16) : escaped;
        escaped.append(text, copied, i).append("\\u").append(HexFormat.of().toHexDigits(character));
        copied = i + 1;
      }
    }
    return escaped == null ? text : escaped.append(text, copied, text.length()).toString();
  }

  private static boolean steers(char character) {
    return Character.isISOControl(character)
        || (character >= 0x2028 && character <= 0x202e)
        || (character >= 0x2066 && character <= 0x2069);
  }
}
