package io.varve.cli.transfer.formats;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A text template filled from a row's cells. */
final class Template {
  private static final Pattern COLUMN = Pattern.compile("\\{([^{}]*)\\}");

  private final List<Chunk> chunks;

  private Template(List<Chunk> chunks) {
    this.chunks = List.copyOf(chunks);
  }

  /**
   * Literal text or a column reference.
   *
   * @param path the field path within the column's JSON
   */
  private record Chunk(String text, OptionalInt column, List<String> path) {
    static Chunk text(String text) {
      return new Chunk(text, OptionalInt.empty(), List.of());
    }

    static Chunk column(String name, Header header, String flag) throws FileFormatException {
      List<String> path = List.of(name.split("\\.", -1));
      return header.find(name).isEmpty() && header.find(path.get(0)).isPresent()
          ? new Chunk("", header.find(path.get(0)), path.subList(1, path.size()))
          : new Chunk("", OptionalInt.of(header.get(name, flag)), List.of());
    }

    Cell of(List<Cell> row) {
      Cell cell = row.get(column.getAsInt());
      for (String field : path) {
        cell = cell.isAbsent() ? cell : JsonFields.of(cell.text()).getOrDefault(field, Cell.ABSENT);
      }
      return cell;
    }
  }

  static Template column(int column) {
    return new Template(List.of(new Chunk("", OptionalInt.of(column), List.of())));
  }

  /**
   * Parses a column name, or text with column names in braces. {@code {payload.id}} selects a field
   * of a JSON column.
   *
   * @throws FileFormatException if there is no such column
   */
  static Template of(String said, Header header, String flag) throws FileFormatException {
    OptionalInt whole = header.find(said);
    if (whole.isPresent()) {
      return column(whole.getAsInt());
    }
    List<Chunk> chunks = new ArrayList<>();
    int end = 0;
    for (Matcher name = COLUMN.matcher(said); name.find(); end = name.end()) {
      chunks.add(Chunk.text(said.substring(end, name.start())));
      chunks.add(Chunk.column(name.group(1), header, flag));
    }
    chunks.add(Chunk.text(said.substring(end)));
    return new Template(chunks);
  }

  /** Returns the column if the template is a bare column name. */
  OptionalInt whole() {
    return chunks.size() == 1 ? chunks.get(0).column() : OptionalInt.empty();
  }

  boolean uses(int column) {
    return chunks.stream().anyMatch(chunk -> chunk.column().equals(OptionalInt.of(column)));
  }

  /** Returns the text if it names no column; otherwise an empty string. */
  String literal() {
    return chunks.size() == 1 ? chunks.get(0).text() : "";
  }

  /** Fills in the template; returns an empty string if a referenced cell is empty. */
  String of(List<Cell> row) {
    StringBuilder text = new StringBuilder();
    for (Chunk chunk : chunks) {
      if (chunk.column().isPresent()) {
        Cell cell = chunk.of(row);
        if (cell.text().isEmpty()) {
          return "";
        }
        if (cell.kind() == Cell.Kind.JSON && cell.isBracketed()) {
          throw new EntryException(
              EntryException.quote(cell.text())
                  + " is a JSON object or array: select a field, as in {column.field}");
        }
        text.append(cell.text());
      } else {
        text.append(chunk.text());
      }
    }
    return text.toString();
  }
}
