package io.varve.cli.transfer.formats;

import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;

/**
 * Decodes UTF-8 with deferred errors. Parsers read ahead, so malformed input is marked, and
 * reported later for the entry that contains it.
 */
final class LenientUtf8 {
  static final String NOT_UTF_8 =
      "it is not UTF-8: save the file as UTF-8, or name its encoding, such as --encoding"
          + " windows-1252";

  /** A Unicode noncharacter, which marks malformed input. */
  private static final char NO_CHARACTER = '\uffff';

  private LenientUtf8() {}

  /** Returns a reader that replaces malformed input with the marker. */
  static Reader reader(InputStream utf8) {
    return new InputStreamReader(
        utf8,
        StandardCharsets.UTF_8
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .replaceWith(String.valueOf(NO_CHARACTER)));
  }

  /**
   * Validates text from {@link #reader}.
   *
   * @throws EntryException if it was not valid UTF-8
   */
  static String require(String text) {
    if (!isText(text)) {
      throw new EntryException(NOT_UTF_8);
    }
    return text;
  }

  /** Whether text from {@link #reader} was valid UTF-8. */
  static boolean isText(String text) {
    return text.indexOf(NO_CHARACTER) < 0;
  }
}
