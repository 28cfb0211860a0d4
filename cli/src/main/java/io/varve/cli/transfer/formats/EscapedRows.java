package io.varve.cli.transfer.formats;

import java.io.BufferedReader;
import java.io.FilterReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/**
 * Reads the text format of PostgreSQL's COPY and MySQL's batch mode and INTO OUTFILE: unquoted,
 * tab-separated cells with backslash escapes, and {@code \N} for NULL.
 */
final class EscapedRows implements TableRow.Reader {
  private static final String LETTERS = "nrtbfv0Z";
  private static final String MEANINGS = "\n\r\t\b\f\013\0\032";

  private final BufferedReader in;
  private final boolean windows;
  private long line;

  /** If {@code windows} is set, lines end with CRLF; otherwise a CR is part of its cell. */
  EscapedRows(InputStream utf8, boolean windows, int skippedLines) {
    this.line = skippedLines + 1L;
    this.in = new BufferedReader(LenientUtf8.reader(utf8));
    this.windows = windows;
  }

  private static char unescape(int character) {
    int known = LETTERS.indexOf(character);
    return known < 0 ? (char) character : MEANINGS.charAt(known);
  }

  /** Returns an unescaping reader, for rows that each hold one JSON value. */
  static java.io.Reader unescaping(java.io.Reader escaped) {
    return new FilterReader(new BufferedReader(escaped)) {
      @Override
      public int read() throws IOException {
        int character = in.read();
        int next = character == '\\' ? in.read() : -1;
        return next < 0 ? character : unescape(next);
      }

      @Override
      public int read(char[] into, int offset, int length) throws IOException {
        int count = 0;
        // Block only for the first character.
        while (count < length && (count == 0 || in.ready())) {
          int character = read();
          if (character < 0) {
            return count == 0 ? -1 : count;
          }
          into[offset + count++] = (char) character;
        }
        return count;
      }
    };
  }

  @Override
  public Optional<TableRow> next() throws IOException {
    int character = read();
    if (character < 0) {
      return Optional.empty();
    }
    TableRow row = new TableRow(line - (character == '\n' ? 1 : 0));
    StringBuilder cell = new StringBuilder();
    boolean isNull = false;
    for (; ; character = read()) {
      if (character < 0 || character == '\n' || character == '\t') {
        row.add(isNull && cell.length() == 1 ? "" : cell.toString());
        if (character != '\t') {
          return Optional.of(row);
        }
        cell.setLength(0);
        isNull = false;
        continue;
      }
      if (character == '\\') {
        character = read();
        if (character < 0) {
          throw new FileFormatException(
              "line " + line + " ends with a backslash: the file may be truncated");
        }
        isNull = character == 'N' && cell.isEmpty();
        character = unescape(character);
      }
      if (cell.length() <= LineReader.MAX_LINE_BYTES) {
        cell.append((char) character);
      }
    }
  }

  private int read() throws IOException {
    int character = in.read();
    if (windows && character == '\r') {
      in.mark(1);
      if (in.read() == '\n') {
        character = '\n';
      } else {
        in.reset();
      }
    }
    line += character == '\n' ? 1 : 0;
    return character;
  }
}
