package io.varve.cli.transfer.formats;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Streams a file's lines. Encoding and length errors are reported per line. Not thread-safe. */
final class LineReader {

  /** Longer lines are not kept: no log accepts such an event. */
  static final int MAX_LINE_BYTES = 16 << 20;

  private final InputStream in;
  private final byte[] block = new byte[64 << 10];
  private int next;
  private int limit;
  private long number;

  LineReader(InputStream in) {
    this.in = in;
  }

  /**
   * One line.
   *
   * @param number the line number, from 1
   * @param text the line without its newline; empty on error
   * @param mistake why the line is unreadable; empty if it is valid
   */
  record Line(long number, String text, String mistake) {}

  /** Returns the next line; empty at the end. A final newline does not start another line. */
  Optional<Line> next() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    boolean tooLong = false;
    boolean any = false;
    while (fill()) {
      any = true;
      int end = next;
      while (end < limit && block[end] != '\n') {
        end++;
      }
      tooLong |= bytes.size() + (end - next) > MAX_LINE_BYTES;
      if (!tooLong) {
        bytes.write(block, next, end - next);
      }
      boolean ended = end < limit;
      next = ended ? end + 1 : end;
      if (ended) {
        break;
      }
    }
    if (!any) {
      return Optional.empty();
    }
    number++;
    if (tooLong) {
      return Optional.of(new Line(number, "", "it is longer than " + MAX_LINE_BYTES + " bytes"));
    }
    try {
      String text =
          StandardCharsets.UTF_8
              .newDecoder()
              .decode(ByteBuffer.wrap(bytes.toByteArray()))
              .toString();
      return Optional.of(new Line(number, text, ""));
    } catch (CharacterCodingException e) {
      return Optional.of(new Line(number, "", LenientUtf8.NOT_UTF_8));
    }
  }

  /** Refills the buffer if needed; returns false at the end of input. */
  private boolean fill() throws IOException {
    if (next < limit) {
      return true;
    }
    next = 0;
    limit = in.read(block);
    return limit > 0;
  }
}
