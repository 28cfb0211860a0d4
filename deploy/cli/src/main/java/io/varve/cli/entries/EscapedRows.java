package io.varve.cli.entries;

import java.io.BufferedReader;
import java.io.FilterReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/**
 * The text that PostgreSQL's COPY, MySQL's batch mode and its INTO OUTFILE write: cells between
 * tabs, without quotes, with backslashes before what is special, and {@code \N} for NULL.
 */
final class EscapedRows implements TableRow.Reader {
  private static final String LETTERS = "nrtbfv0Z";
  private static final String MEANINGS = "\n\r\t\b\f\013\0\032";

  private final BufferedReader in;
  private final boolean windows;
  private long line = 1;

  /**
   * @param windows whether lines end with a carriage return too; else one is part of its cell
   */
  EscapedRows(InputStream utf8, boolean windows) {
    this.in = new BufferedReader(Decoded.reader(utf8));
    this.windows = windows;
  }

  /** What a character stands for behind a backslash. */
  private static char unescape(int character) {
    int known = LETTERS.indexOf(character);
    return known < 0 ? (char) character : MEANINGS.charAt(known);
  }

  /** The text without its escapes, for rows that are one value of JSON each. */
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
        // Does not wait for more than is there.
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
              "line " + line + " ends with a backslash: was the file cut off?");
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
