package io.varve.cli.transfer.formats;

import io.varve.client.NewEvent;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Reads a table's rows as entries, ignoring the empty rows that spreadsheets leave. */
final class Rows implements Entries {
  private static final Set<String> NULLS = Set.of("NULL", "\\N");
  private static final Pattern ESCAPE = Pattern.compile("\\\\[\\\\nrt0]|\\\\$");

  /** The header rule and row count in psql's aligned output. */
  private static final Pattern DECORATION = Pattern.compile("-+(\\+-+)+|\\(\\d+ rows?\\)");

  private final TableRow.Reader rows;
  private final Optional<String> nullText;
  private final boolean mayBeEscaped;
  private final Header header;
  private final int columns;
  private final RowLabels labels;
  private final RowPayloads payloads;
  private long number;

  /**
   * Reads the header.
   *
   * @param mayBeEscaped whether the format was guessed, so that backslashes may be escapes
   * @throws FileFormatException if the columns cannot be mapped to an event
   */
  Rows(TableRow.Reader rows, Layout layout, Columns columns, Numbers numbers, boolean mayBeEscaped)
      throws IOException {
    this.rows = rows;
    this.nullText = layout.nullText();
    this.mayBeEscaped = mayBeEscaped;
    Optional<TableRow> first = layout.names().isEmpty() ? rows.next() : Optional.empty();
    try {
      this.header = new Header(first.isPresent() ? names(first.get()) : layout.names());
      this.columns = header.size();
      this.labels = new RowLabels(header, columns);
      this.payloads = new RowPayloads(header, columns, labels, new HashMap<>(), numbers);
    } catch (FileFormatException e) {
      throw new FileFormatException(
          first.map(row -> "line " + row.line() + " is the header: ").orElse("--columns: ")
              + e.getMessage()
              + (first.isPresent() && first.get().cells().stream().noneMatch(columns::names)
                  ? ". If the header is another line, pass --skip-lines"
                  : ""));
    }
  }

  private static List<String> names(TableRow header) throws FileFormatException {
    if (header.count() > header.cells().size()) {
      throw new FileFormatException(
          "it has more than " + Header.MAX_COLUMNS + " columns, or is too long");
    }
    if (header.cells().stream()
        .anyMatch(name -> Cell.of(name).holdsStructure() || NULLS.contains(name))) {
      throw new FileFormatException(
          "it looks like data: if the table has no header, name its columns with --columns");
    }
    for (String name : header.cells()) {
      if (!LenientUtf8.isText(name)) {
        throw new FileFormatException(LenientUtf8.NOT_UTF_8);
      }
    }
    return header.cells();
  }

  @Override
  public Optional<Entry> next() throws IOException {
    Optional<TableRow> next = rows.next();
    while (next.isPresent() && next.get().filled() == 0) {
      next = rows.next();
    }
    return next.map(
        row -> new Entry(++number, "line " + row.line(), row.characters(), content(row)));
  }

  ColumnMapping mapping() {
    return ColumnMapping.of(header, labels, payloads);
  }

  private Entry.Content content(TableRow row) {
    return new Entry.Content() {
      @Override
      public Optional<NewEvent> event() {
        List<Cell> cells = cells(row);
        return Optional.of(payloads.addTo(labels.read(cells), cells).build());
      }

      @Override
      public Optional<ForeignRecord> foreign() {
        return labels.foreign(() -> cells(row));
      }
    };
  }

  @Override
  public String noun() {
    return "rows";
  }

  private List<Cell> cells(TableRow row) {
    if (row.isTooLong()) {
      throw new EntryException("it is longer than " + LineReader.MAX_LINE_BYTES + " bytes");
    }
    List<Cell> cells = row.cells().stream().limit(columns).map(this::cell).toList();
    requireWhole(row);
    return cells;
  }

  private Cell cell(String text) {
    if (nullText.isEmpty() && NULLS.contains(text)) {
      throw EntryException.ambiguous(
          "a cell is "
              + text
              + ": pass --null '"
              + text
              + "' if it means null, or --null '' if it is text");
    }
    if (mayBeEscaped && ESCAPE.matcher(text).find()) {
      throw EntryException.ambiguous(
          "a cell has a backslash: pass --format text if PostgreSQL's COPY or MySQL wrote the"
              + " file, or --format tsv if backslashes are literal");
    }
    return nullText.equals(Optional.of(text)) ? Cell.ABSENT : Cell.of(LenientUtf8.require(text));
  }

  /** Rejects rows whose cells would be misaligned by truncation or unquoted separators. */
  private void requireWhole(TableRow row) {
    if (row.count() == 1 && columns > 1 && DECORATION.matcher(row.cells().get(0)).matches()) {
      throw EntryException.ambiguous("this is psql's aligned output: export it with psql --csv");
    }
    String has = "it has " + row.count() + " cells, but the header has " + columns;
    if (row.count() < columns) {
      throw new EntryException(has + ": it may be truncated");
    }
    if (row.filled() > columns) {
      throw new EntryException(
          has
              + ": put cells that hold the separator in double quotes"
              + (columns <= 2 ? ", or pass --skip-lines if that is a title" : ""));
    }
  }
}
