package io.varve.cli.transfer.formats;

import io.varve.client.NewEvent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Reads JSON objects as the rows of a table whose columns are their fields. Not thread-safe. */
final class JsonRows {
  private static final int MAX_DESCRIBED = 100;

  private final Map<String, Boolean> holdsJson = new HashMap<>();
  private final Set<String> firstNames;
  private final Set<String> describedNames = new HashSet<>();
  private final Consumer<ColumnMapping> onMapping;
  private final Numbers numbers;

  /**
   * {@code firstNames} are the first object's fields. If a later object lacks one, the value is
   * absent; the name is not treated as literal text.
   */
  JsonRows(Set<String> firstNames, Consumer<ColumnMapping> onMapping) {
    this.onMapping = onMapping;
    this.numbers = new Numbers(false, onMapping);
    this.firstNames = firstNames;
  }

  NewEvent event(Map<String, Cell> fields, Columns columns) {
    Map<String, Cell> row = row(fields);
    List<Cell> cells = List.copyOf(row.values());
    try {
      Header header = new Header(row.keySet());
      RowLabels labels = new RowLabels(header, columns);
      RowPayloads payloads = new RowPayloads(header, columns, labels, holdsJson, numbers);
      if (hasNewNames(row)) {
        onMapping.accept(ColumnMapping.of(header, labels, payloads));
      }
      return payloads.addTo(labels.read(cells), cells).build();
    } catch (FileFormatException e) {
      throw EntryException.ambiguous(String.valueOf(e.getMessage()));
    }
  }

  /** The event of an object, without payload and metadata. */
  NewEvent.Builder labels(Map<String, Cell> fields, Columns columns) {
    Map<String, Cell> row = row(fields);
    RowLabels labels = labelsOf(row, columns);
    if (describedNames.isEmpty() && hasNewNames(row)) {
      onMapping.accept(new ColumnMapping(List.of(), labels.literalWarnings()));
    }
    return labels.read(List.copyOf(row.values()));
  }

  Optional<ForeignRecord> foreign(Map<String, Cell> fields, Columns columns) {
    Map<String, Cell> row = row(fields);
    return labelsOf(row, columns).foreign(() -> List.copyOf(row.values()));
  }

  private static RowLabels labelsOf(Map<String, Cell> row, Columns columns) {
    try {
      return new RowLabels(new Header(row.keySet()), columns);
    } catch (FileFormatException e) {
      throw EntryException.ambiguous(String.valueOf(e.getMessage()));
    }
  }

  private boolean hasNewNames(Map<String, Cell> row) {
    return describedNames.size() < MAX_DESCRIBED && describedNames.addAll(row.keySet());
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
        .ifPresent(name -> {
          throw EntryException.ambiguous(
              "the first event has no field '"
                  + name
                  + "', so the name was used as literal text, but this event has it: give"
                  + " every event the field, even if null");
        });
  }
}
