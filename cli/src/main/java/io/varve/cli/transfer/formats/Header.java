package io.varve.cli.transfer.formats;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A table's case-insensitive column names. An unnamed column is named by its index, such as {@code
 * column 3}.
 */
final class Header {
  /** As many as a spreadsheet can have. */
  static final int MAX_COLUMNS = 16_384;

  private static final int MAX_NAMED = 30;

  private final List<String> names;
  private final Map<String, Integer> places = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

  /**
   * @throws FileFormatException if two columns have one name
   */
  Header(Collection<String> names) throws FileFormatException {
    this.names = new ArrayList<>();
    for (String name : names) {
      if (!name.isEmpty() && find(name).isPresent()) {
        throw new FileFormatException("two columns have the name '" + name + "': rename one");
      }
      String called = name.isEmpty() ? "column " + (this.names.size() + 1) : name;
      places.putIfAbsent(called, this.names.size());
      this.names.add(called);
    }
  }

  int size() {
    return names.size();
  }

  String name(int column) {
    return names.get(column);
  }

  OptionalInt find(String name) {
    Integer place = places.get(name);
    return place == null ? OptionalInt.empty() : OptionalInt.of(place);
  }

  /**
   * Returns the index of a required column.
   *
   * @param flag the option to name in the error
   */
  int get(String name, String flag) throws FileFormatException {
    return find(name)
        .orElseThrow(() ->
            new FileFormatException(flag + ": there is no column '" + name + "'; there " + this));
  }

  /** Lists the names for an error message, after "there". */
  @Override
  public String toString() {
    String all =
        names.stream()
            .limit(MAX_NAMED)
            .map(EntryException::quote)
            .collect(Collectors.joining(", "));
    return (names.size() == 1 ? "is " : "are ") + all + (names.size() > MAX_NAMED ? ", …" : "");
  }
}
