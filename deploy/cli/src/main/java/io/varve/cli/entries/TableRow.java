package io.varve.cli.entries;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The cells of one row as they are read. Keeps no more of them than an event could be made of. */
final class TableRow {

  /** Splits a table into rows. */
  interface Reader {
    /**
     * The next row; empty at the end.
     *
     * @throws FileFormatException if this row and the next cannot be told apart
     */
    Optional<TableRow> next() throws IOException;
  }

  private final long line;
  private final List<String> cells = new ArrayList<>();
  private long count;
  private long filled;
  private long characters;

  /** One that begins on this line, from 1. */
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

  /** Those that were kept. */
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
