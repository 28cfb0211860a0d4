package io.varve.cli.entries;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.dataformat.csv.CsvMapper;
import com.fasterxml.jackson.dataformat.csv.CsvParser;
import com.fasterxml.jackson.dataformat.csv.CsvSchema;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A table of text with a header. Rows without a filled cell, which spreadsheets leave behind, are
 * no entries.
 */
final class Rows implements Entries {
  private static final ObjectReader CSV =
      CsvMapper.builder()
          .enable(
              CsvParser.Feature.WRAP_AS_ARRAY,
              CsvParser.Feature.TRIM_SPACES,
              CsvParser.Feature.SKIP_EMPTY_LINES)
          .build()
          .readerFor(String[].class);

  private final MappingIterator<String[]> rows;
  private final int skippedLines;
  private final int columns;
  private final RowEvents events;
  private int line;
  private long number;

  /**
   * Reads the header.
   *
   * @param utf8 the table, from its header on
   * @param separator what separates cells
   * @param skippedLines how many lines stood before the header
   * @param columns which columns make which part of an event
   * @throws FileFormatException if the columns make no event
   */
  Rows(InputStream utf8, char separator, int skippedLines, Columns columns) throws IOException {
    this.rows =
        CSV.with(CsvSchema.emptySchema().withColumnSeparator(separator))
            .readValues(Decoded.reader(utf8));
    this.skippedLines = skippedLines;
    String[] names = row();
    try {
      Header header = new Header(names == null ? new String[0] : names);
      this.columns = header.size();
      this.events = new RowEvents(header, columns);
    } catch (FileFormatException e) {
      throw new FileFormatException("line " + line + " is the header: " + e.getMessage());
    }
  }

  @Override
  public Optional<Entry> next() throws IOException {
    String[] row = row();
    while (row != null && Arrays.stream(row).allMatch(String::isEmpty)) {
      row = row();
    }
    if (row == null) {
      return Optional.empty();
    }
    String[] cells = row;
    return Optional.of(
        new Entry(
            ++number,
            "line " + line,
            Arrays.stream(cells).mapToInt(String::length).sum(),
            () -> Optional.of(events.read(whole(cells)))));
  }

  @Override
  public String noun() {
    return "rows";
  }

  /** A row that was cut or whose cells hold separators must not land in the wrong columns. */
  private String[] whole(String[] cells) {
    for (String cell : cells) {
      String unused = Decoded.require(cell);
    }
    if (cells.length < columns) {
      throw new EntryException(
          "it has " + cells.length + " cells, and the header " + columns + ": was it cut off?");
    }
    for (int i = columns; i < cells.length; i++) {
      if (!cells[i].isEmpty()) {
        throw new EntryException(
            "it has "
                + cells.length
                + " cells, and the header "
                + columns
                + ": put cells that hold the separator in double quotes");
      }
    }
    return cells;
  }

  /** The next row, and its line; null at the end. */
  private String @Nullable [] row() throws IOException {
    try {
      if (!rows.hasNextValue()) {
        return null;
      }
      line = rows.getCurrentLocation().getLineNr() + skippedLines;
      return rows.nextValue();
    } catch (JsonProcessingException e) {
      throw new FileFormatException("line " + line + ": " + e.getOriginalMessage());
    }
  }
}
