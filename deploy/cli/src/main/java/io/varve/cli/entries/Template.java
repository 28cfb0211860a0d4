package io.varve.cli.entries;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Text made of a row's cells. */
final class Template {
  private static final Pattern COLUMN = Pattern.compile("\\{([^{}]*)\\}");

  private final List<Piece> pieces;

  private Template(List<Piece> pieces) {
    this.pieces = List.copyOf(pieces);
  }

  /** Text, or a column when there is one. */
  private record Piece(String text, OptionalInt column) {}

  static Template column(int column) {
    return new Template(List.of(new Piece("", OptionalInt.of(column))));
  }

  /**
   * What a flag says: a column's name, or text with names in braces.
   *
   * @throws FileFormatException if there is no such column
   */
  static Template of(String said, Header header, String flag) throws FileFormatException {
    OptionalInt whole = header.find(said);
    if (whole.isPresent()) {
      return column(whole.getAsInt());
    }
    List<Piece> pieces = new ArrayList<>();
    int end = 0;
    for (Matcher name = COLUMN.matcher(said); name.find(); end = name.end()) {
      pieces.add(new Piece(said.substring(end, name.start()), OptionalInt.empty()));
      pieces.add(new Piece("", OptionalInt.of(header.get(name.group(1), flag))));
    }
    pieces.add(new Piece(said.substring(end), OptionalInt.empty()));
    return new Template(pieces);
  }

  /** The column that this is, and nothing else. */
  OptionalInt whole() {
    return pieces.size() == 1 ? pieces.get(0).column() : OptionalInt.empty();
  }

  /** The text of a row; empty when a cell that it needs is. */
  String of(String[] row) {
    StringBuilder text = new StringBuilder();
    for (Piece piece : pieces) {
      if (piece.column().isPresent()) {
        String cell = row[piece.column().getAsInt()];
        if (cell.isEmpty()) {
          return "";
        }
        text.append(cell);
      } else {
        text.append(piece.text());
      }
    }
    return text.toString();
  }
}
