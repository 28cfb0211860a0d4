package io.varve.cli.transfer.formats;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One of a table's first rows, which may be a title, the header or data.
 *
 * <p>The flags alone cannot decide that: one that names no column is literal text, so a title may
 * satisfy them, and data may contain their text.
 *
 * @param above the rows above this one
 */
record HeaderCandidate(List<String> above, String text, char separator, Columns columns) {
  /** Years are excluded, because they also name columns. */
  private static final Pattern NUMBER_OR_TIME =
      Pattern.compile("(?!(19|20)\\d\\d$)-?[\\d.,][\\d.,:/ TZ+-]*");

  HeaderCandidate {
    above = List.copyOf(above);
  }

  static HeaderCandidate of(List<String> above, String text, Columns columns) {
    return new HeaderCandidate(above, text, Separator.in(text).orElse(','), columns);
  }

  /** A row with a quoted line break counts as several lines. */
  List<String> linesAbove() {
    return above.stream().flatMap(row -> Stream.of(row.split("\n", -1))).toList();
  }

  /** Reads a later row, with this one's separator if it could be data under this header. */
  HeaderCandidate later(List<String> rowsAbove, String row) {
    int size = cells().size();
    return fits() && size > 1 && Separator.split(row, separator).size() == size
        ? new HeaderCandidate(rowsAbove, row, separator, columns)
        : of(rowsAbove, row, columns);
  }

  /**
   * Whether this row is more likely the header than the best one above it. A row with numbers must
   * be twice as wide, because it may be data under a header with an unnamed column.
   */
  boolean replaces(HeaderCandidate best) {
    long matches = matches();
    if (matches == 0) {
      return best.matches() == 0 && (fits() || !best.fits()) && isBelowOneCellTitle();
    }
    int width = width(text);
    int widest = widestAbove();
    return !best.fits()
        || (matches >= best.matches()
            && width > widest
            && (width >= 2 * widest || !looksLikeData()));
  }

  /** Whether the cells that match the flags recur in the next row, as only values do. */
  boolean recursIn(String nextRow) {
    List<String> cells = cells();
    List<String> next = Separator.split(nextRow, separator);
    return matches() > 0
        && IntStream.range(0, cells.size())
            .filter(i -> columns.names(cells.get(i)))
            .allMatch(i -> i < next.size() && next.get(i).equals(cells.get(i)));
  }

  /** Whether this header has the flags' columns, and no row of its table can be wider. */
  boolean isCertain() {
    return matches() > 0 && width(text) == cells().size();
  }

  /** Whether this row continues a table. Rows of two cells may be a title's labels and values. */
  boolean continuesTable() {
    return width(text) > 2 && width(text) == widestAbove();
  }

  /** Whether the row has all columns that the flags require. */
  boolean fits() {
    // A duplicate name is an error in the header, and no reason to skip it.
    Set<String> seen = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    List<String> names = new ArrayList<>(cells());
    names.replaceAll(name -> seen.add(name) ? name : "");
    try {
      Header header = new Header(names);
      var _ = new RowLabels(header, columns);
      return columns.payload().columns().allMatch(name -> header.find(name).isPresent());
    } catch (FileFormatException e) {
      return false;
    }
  }

  private long matches() {
    return fits() ? cells().stream().filter(columns::names).count() : 0;
  }

  /**
   * Requires padding or an empty line below the title. Without them, it could be the header of a
   * single column whose text has separators.
   */
  private boolean isBelowOneCellTitle() {
    if (widestAbove() > 1 || width(text) < 2 || looksLikeData()) {
      return false;
    }
    boolean setApart = above.get(above.size() - 1).isBlank();
    return above.stream()
        .filter(line -> !line.isBlank())
        .allMatch(line ->
            Separator.in(line)
                .map(padding -> padding == separator && width(text) > 2)
                .orElse(setApart && separator == ','));
  }

  private boolean looksLikeData() {
    return cells().stream().anyMatch(NUMBER_OR_TIME.asMatchPredicate());
  }

  private List<String> cells() {
    return Separator.split(text, separator);
  }

  private int widestAbove() {
    return above.stream().mapToInt(this::width).max().orElse(0);
  }

  /** Counts the filled cells. The first may be empty, as it is above a column of row labels. */
  private int width(String line) {
    List<String> cells = Separator.split(line, separator);
    int others = (int) cells.stream().skip(1).filter(cell -> !cell.isEmpty()).count();
    return others == 0 && cells.get(0).isEmpty() ? 0 : others + 1;
  }
}
