package io.varve.client.text;

import java.util.HexFormat;

/**
 * Escapes the characters with which text could steer a terminal or forge a line of a log: controls,
 * line separators, and those that reverse the direction of writing. They are written as JSON writes
 * them, so a line of JSON keeps its meaning. Thread-safe.
 */
public final class Printable {

  private Printable() {}

  /** The text on one line. */
  public static String line(String text) {
    return escape(text, "");
  }

  /** The text with its line feeds and tabs. */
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
