package io.varve.cli.transfer.formats;

import com.google.common.io.ByteStreams;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds and skips the lines above a table's header. */
final class Title {
  private static final int MAX_LINES = 20;
  private static final int MAX_BYTES = 64 << 10;
  private static final Pattern QUOTED_CELL = Pattern.compile("(^|[,;\t|]) *\"");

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
   * Peeks at the lines above the header; none if the table starts with it. Reads no further than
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
    HeaderCandidate best = null;
    while (above.size() <= MAX_LINES && (best == null || !best.isCertain())) {
      String text = readRow(in);
      if (text == null || text.stripLeading().startsWith("{")) {
        break;
      }
      if (best != null) {
        HeaderCandidate row = best.later(above, text);
        if (row.replaces(best) && !(best.fits() && row.recursIn(peekRow(in)))) {
          best = row;
        } else if (best.fits() && row.continuesTable()) {
          break;
        }
      } else if (!text.isEmpty()) {
        best = HeaderCandidate.of(above, text, columns);
      }
      above.add(text);
    }
    return best == null ? List.of() : best.linesAbove();
  }

  private static String peekRow(BufferedReader in) throws IOException {
    in.mark(MAX_BYTES);
    String row = readRow(in);
    in.reset();
    return row == null ? "" : row;
  }

  private static @Nullable String readRow(BufferedReader in) throws IOException {
    String row = in.readLine();
    for (int lines = 1; row != null && lines < MAX_LINES && endsInQuotes(row); lines++) {
      String more = in.readLine();
      if (more == null) {
        break;
      }
      row = row + "\n" + more;
    }
    return row;
  }

  private static boolean endsInQuotes(String row) {
    return row.chars().filter(c -> c == '"').count() % 2 == 1 && QUOTED_CELL.matcher(row).find();
  }
}
