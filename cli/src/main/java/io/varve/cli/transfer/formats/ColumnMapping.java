package io.varve.cli.transfer.formats;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Describes how rows become events, for the user.
 *
 * @param uses a line per column that is imported
 * @param warnings about what is ignored or assumed, and flags that name no column
 */
public record ColumnMapping(List<String> uses, List<String> warnings) {

  static ColumnMapping warning(String text) {
    return new ColumnMapping(List.of(), List.of(text));
  }

  static ColumnMapping of(Header header, RowLabels labels, RowPayloads payloads) {
    List<String> uses = new ArrayList<>();
    List<String> ignored = new ArrayList<>();
    for (int column = 0; column < header.size(); column++) {
      List<String> fields =
          Stream.concat(labels.fieldsOf(column), payloads.fieldsOf(column)).toList();
      if (fields.isEmpty()) {
        ignored.add(EntryException.quote(header.name(column)));
      } else {
        uses.add(header.name(column) + " -> " + String.join(", ", fields));
      }
    }
    List<String> warnings = new ArrayList<>(labels.literalWarnings());
    if (!ignored.isEmpty()) {
      warnings.add("these columns are not imported: " + String.join(", ", ignored));
    }
    return new ColumnMapping(uses, warnings);
  }
}
