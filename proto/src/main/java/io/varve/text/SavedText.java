package io.varve.text;

import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Decodes text files as UTF-8, or as their byte-order mark (BOM) indicates: UTF-8, UTF-16LE or
 * UTF-16BE, which Windows editors and shells write. The BOM is stripped.
 */
public final class SavedText {
  private static final int LONGEST_MARK = 3;

  private SavedText() {}

  /**
   * Reads a whole file.
   *
   * @throws NotTextException if the file is not valid in its encoding
   * @throws IOException if it cannot be read
   */
  public static String read(Path file) throws IOException {
    return decode(Files.readAllBytes(file));
  }

  /**
   * Reads a whole stream; empty if it has more than {@code maxBytes}.
   *
   * @throws NotTextException if it is not valid in its encoding
   * @throws IOException if it cannot be read
   */
  public static Optional<String> read(InputStream in, int maxBytes) throws IOException {
    byte[] bytes = in.readNBytes(maxBytes + 1);
    return bytes.length > maxBytes ? Optional.empty() : Optional.of(decode(bytes));
  }

  /**
   * Decodes a file's contents.
   *
   * @throws NotTextException if they are not valid in their encoding
   */
  public static String decode(byte[] bytes) throws NotTextException {
    Mark mark = Mark.of(bytes);
    ByteBuffer text = ByteBuffer.wrap(bytes, mark.length, bytes.length - mark.length);
    try {
      return mark.charset.newDecoder().decode(text).toString();
    } catch (CharacterCodingException e) {
      // The buffer's position is at the first malformed byte.
      String before = new String(bytes, mark.length, text.position() - mark.length, mark.charset);
      long line = before.chars().filter(character -> character == '\n').count() + 1;
      throw new NotTextException(line, mark.charset);
    }
  }

  /**
   * Transcodes a stream to UTF-8 without a BOM. Malformed input becomes invalid UTF-8, so that the
   * consumer can locate the error. Closing the result closes {@code in}.
   *
   * @throws IOException if the first bytes cannot be read
   */
  public static InputStream utf8(InputStream in) throws IOException {
    return utf8(in, StandardCharsets.UTF_8);
  }

  /**
   * Like {@link #utf8(InputStream)}, with another default encoding.
   *
   * @param unmarked the encoding of text without a BOM
   * @throws IOException if the first bytes cannot be read
   */
  public static InputStream utf8(InputStream in, Charset unmarked) throws IOException {
    PushbackInputStream all = new PushbackInputStream(in, LONGEST_MARK);
    byte[] first = all.readNBytes(LONGEST_MARK);
    Mark mark = Mark.of(first);
    all.unread(first, mark.length, first.length - mark.length);
    Charset charset = mark == Mark.NONE ? unmarked : mark.charset;
    return charset.equals(StandardCharsets.UTF_8) ? all : new RecodedStream(all, charset);
  }

  /** Byte-order marks, written with one character per byte. */
  private enum Mark {
    UTF_8(StandardCharsets.UTF_8, "\u00ef\u00bb\u00bf"),
    UTF_16_LITTLE(StandardCharsets.UTF_16LE, "\u00ff\u00fe"),
    UTF_16_BIG(StandardCharsets.UTF_16BE, "\u00fe\u00ff"),
    NONE(StandardCharsets.UTF_8, "");

    private final Charset charset;
    private final String bytes;
    private final int length;

    Mark(Charset charset, String bytes) {
      this.charset = charset;
      this.bytes = bytes;
      this.length = bytes.length();
    }

    static Mark of(byte[] text) {
      for (Mark mark : values()) {
        if (mark.begins(text)) {
          return mark;
        }
      }
      return NONE;
    }

    private boolean begins(byte[] text) {
      if (text.length < length) {
        return false;
      }
      for (int i = 0; i < length; i++) {
        if ((text[i] & 0xff) != bytes.charAt(i)) {
          return false;
        }
      }
      return true;
    }
  }
}
