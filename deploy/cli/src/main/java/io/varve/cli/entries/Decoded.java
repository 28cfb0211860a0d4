package io.varve.cli.entries;

import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;

/**
 * Text that may be wrong in places. Parsers read ahead, so a mistake must not end the reading: it
 * belongs to the entry that it stands in.
 */
final class Decoded {
  static final String NOT_UTF_8 =
      "it is not UTF-8: save the file as UTF-8, or name its encoding, such as --encoding"
          + " windows-1252";

  /** Unicode promises that no text has it. */
  private static final char NO_CHARACTER = '\uffff';

  private Decoded() {}

  /** The text, with a character that is none in place of what is not UTF-8. */
  static Reader reader(InputStream utf8) {
    return new InputStreamReader(
        utf8,
        StandardCharsets.UTF_8
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .replaceWith(String.valueOf(NO_CHARACTER)));
  }

  /**
   * Passes text that was read so.
   *
   * @throws EntryException if some of it is not UTF-8
   */
  static String require(String text) {
    if (!isText(text)) {
      throw new EntryException(NOT_UTF_8);
    }
    return text;
  }

  /** Whether all of a text that was read so was UTF-8. */
  static boolean isText(String text) {
    return text.indexOf(NO_CHARACTER) < 0;
  }
}
