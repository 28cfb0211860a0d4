package io.varve.statemachine.fields;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexField.PlaceCase;
import java.util.List;
import java.util.Set;

/** Extracts an index's values from events. No event makes it fail. Immutable. */
public final class FieldExtractor {
  private record Field(PlaceCase place, Set<String> types) {}

  private final List<Field> fields;
  private final List<List<byte[]>> pointers;
  private final boolean ignoreCase;

  /** Compiles a valid definition. */
  public FieldExtractor(IndexDefinition definition) {
    this.ignoreCase = definition.getIgnoreCase();
    this.fields =
        definition.getFieldsList().stream()
            .map(field -> new Field(field.getPlaceCase(), Set.copyOf(field.getTypesList())))
            .toList();
    this.pointers =
        definition.getFieldsList().stream()
            .map(field ->
                JsonScanner.tokens(field.hasData() ? field.getData() : field.getMetadata()))
            .toList();
  }

  public FieldValues extract(String type, String id, ByteString data, ByteString metadata) {
    FieldValues values = new FieldValues(ignoreCase);
    scan(data, select(type, PlaceCase.DATA), values);
    scan(metadata, select(type, PlaceCase.METADATA), values);
    if (select(type, PlaceCase.ID) != 0) {
      values.addText(id);
    }
    return values;
  }

  /** A bit for each field that applies. */
  private int select(String type, PlaceCase place) {
    int selected = 0;
    for (int i = 0; i < fields.size(); i++) {
      Field field = fields.get(i);
      if (field.place == place && (field.types.isEmpty() || field.types.contains(type))) {
        selected |= 1 << i;
      }
    }
    return selected;
  }

  private void scan(ByteString json, int selected, FieldValues values) {
    if (selected != 0) {
      JsonScanner scanner = new JsonScanner(json, pointers, selected);
      for (int rest = selected; rest != 0; rest &= rest - 1) {
        scanner.extract(Integer.numberOfTrailingZeros(rest), values);
      }
    }
  }
}
