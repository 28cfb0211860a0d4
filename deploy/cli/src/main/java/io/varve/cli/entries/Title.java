package io.varve.cli.entries;

import com.google.common.io.ByteStreams;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds and skips the lines above a table's header. */
final class Title {
  private static final int MAX_LINES = 20;
  private static final int MAX_BYTES = 64 << 10;
  private static final Pattern QUOTED_CELL = Pattern.compile("(^|[,;\t|]) *\"");
  private static final Pattern NUMBER_OR_TIME = Pattern.compile("-?[\\d.,][\\d.,:/ TZ+-]*");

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

  /**
   * The header is the first line with the flags' columns. A title can pass for one, by chance or
   * because a flag that names no column is literal text, so a wider line with them replaces it.
   */
  private static List<String> find(BufferedReader in, Columns columns) throws IOException {
    List<String> above = new ArrayList<>();
    List<String> title = List.of();
    Optional<Character> headerSeparator = Optional.empty();
    long headerMatches = 0;
    boolean anyFits = false;
    while (above.size() <= MAX_LINES) {
      String row = readRow(in);
      if (row == null || row.stripLeading().startsWith("{")) {
        break;
      }
      char separator = headerSeparator.or(() -> Separator.in(row)).orElse(',');
      List<String> cells = Separator.split(row, separator);
      int width = width(row, separator);
      int widest = above.stream().mapToInt(one -> width(one, separator)).max().orElse(0);
      boolean fits = width > 0 && fits(cells, columns);
      long matches = fits ? cells.stream().filter(columns::names).count() : 0;
      boolean replaces =
          width > widest && matches >= headerMatches && (widest == 1 || !looksLikeData(cells));
      if (matches > 0 && (!anyFits || replaces)) {
        title = List.copyOf(above);
        headerSeparator = Optional.of(separator);
        headerMatches = matches;
        if (width == cells.size()) {
          break; // No line of this table is wider.
        }
      } else if (headerMatches == 0
          && widest == 1
          && width > 1
          && !looksLikeData(cells)
          && isOneCellTitle(above, separator, width)) {
        title = List.copyOf(above);
      } else if (anyFits && width > 2 && width == widest) {
        break; // These are data rows.
      }
      anyFits |= fits;
      above.addAll(List.of(row.split("\n", -1)));
    }
    return title;
  }

  /**
   * Requires padding or an empty line below the title. Without them, it could be the header of a
   * single column whose text has separators.
   */
  private static boolean isOneCellTitle(List<String> lines, char separator, int headerWidth) {
    boolean setApart = lines.get(lines.size() - 1).isBlank();
    return lines.stream()
        .filter(line -> !line.isBlank())
        .allMatch(
            line ->
                Separator.in(line)
                    .map(padding -> padding == separator && headerWidth > 2)
                    .orElse(setApart && separator == ','));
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

  /** Whether a header has all columns that the flags require. */
  private static boolean fits(List<String> names, Columns columns) {
    try {
      Header header = new Header(new LinkedHashSet<>(names));
      RowLabels unused = new RowLabels(header, columns);
      return columns.payload().columns().allMatch(name -> header.find(name).isPresent());
    } catch (FileFormatException e) {
      return false;
    }
  }

  /** Counts the filled cells. The first may be empty, as it is above a column of row labels. */
  private static int width(String line, char separator) {
    List<String> cells = Separator.split(line, separator);
    int others = (int) cells.stream().skip(1).filter(cell -> !cell.isEmpty()).count();
    return others == 0 && cells.get(0).isEmpty() ? 0 : others + 1;
  }

  private static boolean looksLikeData(List<String> cells) {
    return cells.stream().anyMatch(NUMBER_OR_TIME.asMatchPredicate());
  }
}
