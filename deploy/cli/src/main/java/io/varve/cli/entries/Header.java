package io.varve.cli.entries;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/**
 * The names of a table's columns. Upper and lower case are the same, and a column without a name is
 * called after its place, such as {@code column 3}.
 */
final class Header {
  private static final int MAX_NAMED = 30;

  private final List<String> names;

  /**
   * @throws FileFormatException if two columns have one name
   */
  Header(String[] names) throws FileFormatException {
    this.names = new ArrayList<>();
    for (String name : names) {
      if (!name.isEmpty() && find(name).isPresent()) {
        throw new FileFormatException("two columns have the name '" + name + "': rename one");
      }
      this.names.add(name.isEmpty() ? "column " + (this.names.size() + 1) : name);
    }
  }

  int size() {
    return names.size();
  }

  String name(int column) {
    return names.get(column);
  }

  /** A column by its name. */
  OptionalInt find(String name) {
    for (int i = 0; i < names.size(); i++) {
      if (names.get(i).equalsIgnoreCase(name)) {
        return OptionalInt.of(i);
      }
    }
    return OptionalInt.empty();
  }

  /**
   * A column that must be there.
   *
   * @param flag who names it
   */
  int get(String name, String flag) throws FileFormatException {
    return find(name)
        .orElseThrow(
            () ->
                new FileFormatException(
                    flag + ": there is no column '" + name + "'; there " + this));
  }

  /** The names in a sentence. */
  @Override
  public String toString() {
    String all =
        names.stream()
            .limit(MAX_NAMED)
            .map(name -> "'" + name + "'")
            .collect(Collectors.joining(", "));
    return (names.size() == 1 ? "is " : "are ") + all + (names.size() > MAX_NAMED ? ", …" : "");
  }
}
