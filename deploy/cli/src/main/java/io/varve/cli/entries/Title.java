package io.varve.cli.entries;

import com.google.common.io.ByteStreams;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Finds and skips the lines above a table's header. */
final class Title {
  private static final int MAX_LINES = 20;
  private static final int MAX_BYTES = 64 << 10;

  private Title() {}

  /** Consumes lines, which may end with LF, CRLF or CR. */
  static void skip(BufferedInputStream text, int lines) throws IOException {
    for (int left = lines; left > 0; ) {
      int next = text.read();
      if (next < 0) {
        throw new FileFormatException(
            "--skip-lines is " + lines + ", but the file ends before line " + (lines + 1L));
      }
      if (next == '\r') {
        text.mark(1);
        if (text.read() != '\n') {
          text.reset();
        }
      }
      left -= next == '\r' || next == '\n' ? 1 : 0;
    }
  }

  /**
   * Peeks at the lines above the header; none if the table starts with it. The header is the first
   * line that names a mapped column, if it is wider than all lines above. Reads no further than
   * needed, since the input may be a slow pipe.
   */
  static List<String> find(BufferedInputStream text, Columns columns) throws IOException {
    text.mark(MAX_BYTES);
    try {
      return find(
          new BufferedReader(LenientUtf8.reader(ByteStreams.limit(text, MAX_BYTES))), columns);
    } finally {
      text.reset();
    }
  }

  private static List<String> find(BufferedReader in, Columns columns) throws IOException {
    List<String> above = new ArrayList<>();
    List<String> byShape = List.of();
    for (String line;
        above.size() <= MAX_LINES
            && (line = in.readLine()) != null
            && !line.stripLeading().startsWith("{");
        above.add(line)) {
      char separator = Separator.in(line).orElse(',');
      int width = width(line, separator);
      int widest = above.stream().mapToInt(one -> width(one, separator)).max().orElse(0);
      if (width > widest && Separator.split(line, separator).stream().anyMatch(columns::maps)) {
        return above;
      }
      // Without padding, semicolons may be text in a table of one column.
      if (byShape.isEmpty()
          && widest == 1
          && width > 1
          && above.stream()
              .allMatch(one -> one.isBlank() || Separator.in(one).orElse(',') == separator)) {
        byShape = List.copyOf(above);
      }
      if (width > 2 && width == widest) {
        break; // These are rows, so the flags name no column.
      }
    }
    return byShape;
  }

  /** The number of cells up to the last one that is not empty. */
  private static int width(String line, char separator) {
    List<String> cells = Separator.split(line, separator);
    int width = cells.size();
    while (width > 0 && cells.get(width - 1).isEmpty()) {
      width--;
    }
    return width;
  }
}
