package io.varve.cli.entries;

import io.varve.client.NewEvent;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Reads JSON objects as the rows of a table whose columns are their fields. Not thread-safe. */
final class JsonRows {
  private final Map<String, Boolean> holdsJson = new HashMap<>();
  private final Set<String> firstNames;

  /**
   * {@code firstNames} are the first object's fields. If a later object lacks one, the value is
   * absent; the name is not treated as literal text.
   */
  JsonRows(Set<String> firstNames) {
    this.firstNames = firstNames;
  }

  NewEvent event(Map<String, Cell> fields, Columns columns) {
    Map<String, Cell> row = row(fields);
    List<Cell> cells = List.copyOf(row.values());
    try {
      Header header = new Header(row.keySet());
      RowLabels labels = new RowLabels(header, columns);
      return new RowPayloads(header, columns, labels.taken(), holdsJson)
          .addTo(labels.read(cells), cells)
          .build();
    } catch (FileFormatException e) {
      throw EntryException.ambiguous(String.valueOf(e.getMessage()));
    }
  }

  /** The event of an object, without payload and metadata. */
  NewEvent.Builder labels(Map<String, Cell> fields, Columns columns) {
    Map<String, Cell> row = row(fields);
    try {
      return new RowLabels(new Header(row.keySet()), columns).read(List.copyOf(row.values()));
    } catch (FileFormatException e) {
      throw EntryException.ambiguous(String.valueOf(e.getMessage()));
    }
  }

  private Map<String, Cell> row(Map<String, Cell> fields) {
    Map<String, Cell> row = new LinkedHashMap<>(fields);
    firstNames.forEach(name -> row.putIfAbsent(name, Cell.ABSENT));
    return row;
  }

  /** Rejects a field whose name was treated as literal text because the first object lacks it. */
  void requireKnown(Map<String, Cell> fields, Columns said) {
    Stream.concat(
            Stream.of(said.source(), said.type(), said.key(), said.id()).flatMap(Optional::stream),
            said.tags().stream())
        .filter(name -> fields.containsKey(name) && !firstNames.contains(name))
        .findFirst()
        .ifPresent(
            name -> {
              throw EntryException.ambiguous(
                  "the first event has no field '"
                      + name
                      + "', so that was taken for text, and this one has: give every event the field, null if need be");
            });
  }
}
