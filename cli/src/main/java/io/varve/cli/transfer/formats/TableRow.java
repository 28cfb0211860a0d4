package io.varve.cli.transfer.formats;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects one row's cells, discarding those beyond the column and size limits. */
final class TableRow {

  /** Splits a table into rows. */
  interface Reader {
    /**
     * Returns the next row; empty at the end.
     *
     * @throws FileFormatException if the row's end cannot be found
     */
    Optional<TableRow> next() throws IOException;
  }

  private final long line;
  private final List<String> cells = new ArrayList<>();
  private long count;
  private long filled;
  private long characters;

  /** Starts a row at the given line number, from 1. */
  TableRow(long line) {
    this.line = line;
  }

  void add(String cell) {
    count++;
    filled = cell.isEmpty() ? filled : count;
    characters += cell.length();
    if (count <= Header.MAX_COLUMNS && !isTooLong()) {
      cells.add(cell);
    }
  }

  long line() {
    return line;
  }

  /** Returns the cells within the limits. */
  List<String> cells() {
    return cells;
  }

  long count() {
    return count;
  }

  /** How many cells there are up to the last one that is not empty. */
  long filled() {
    return filled;
  }

  int characters() {
    return (int) Math.min(characters, LineReader.MAX_LINE_BYTES);
  }

  boolean isTooLong() {
    return characters > LineReader.MAX_LINE_BYTES;
  }
}
