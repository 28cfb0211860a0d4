package io.varve.statemachine.fields;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexField;
import java.util.List;
import java.util.Set;

/** Extracts an index's values from events. No event makes it fail. Immutable. */
public final class FieldExtractor {
  private record Field(IndexField.PlaceCase place, Set<String> types, List<byte[]> pointer) {}

  private final List<Field> fields;
  private final boolean ignoreCase;

  /** Compiles a valid definition. */
  public FieldExtractor(IndexDefinition definition) {
    this.ignoreCase = definition.getIgnoreCase();
    this.fields =
        definition.getFieldsList().stream()
            .map(
                field ->
                    new Field(
                        field.getPlaceCase(),
                        Set.copyOf(field.getTypesList()),
                        JsonScanner.tokens(
                            field.hasData() ? field.getData() : field.getMetadata())))
            .toList();
  }

  public FieldValues extract(String type, String id, ByteString data, ByteString metadata) {
    FieldValues values = new FieldValues(ignoreCase);
    for (Field field : fields) {
      if (field.types.isEmpty() || field.types.contains(type)) {
        switch (field.place) {
          case DATA -> JsonScanner.extract(data, field.pointer, values);
          case METADATA -> JsonScanner.extract(metadata, field.pointer, values);
          default -> values.addText(id);
        }
      }
    }
    return values;
  }
}
