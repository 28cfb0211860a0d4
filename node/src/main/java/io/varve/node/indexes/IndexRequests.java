package io.varve.node.indexes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Fields;
import io.varve.proto.v1.CreateIndexRequest;
import io.varve.proto.v1.DropIndexRequest;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexField;
import io.varve.proto.v1.MatchFieldsRequest;
import io.varve.statemachine.validation.FieldStructure;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Validates the requests of the index service. Each check throws an {@code ErrorException}. */
public final class IndexRequests {
  private static final int MAX_EVENTS = 4_096;

  private IndexRequests() {}

  public static void check(CreateIndexRequest request) {
    Errors.throwIfRefused(FieldStructure.check(request.getDefinition()));
  }

  public static void check(DropIndexRequest request) {
    Errors.throwIfRefused(FieldStructure.checkName(request.getName(), "name"));
  }

  public static void check(MatchFieldsRequest request) {
    Errors.throwIfRefused(FieldStructure.check(request.getFieldsList(), "fields"));
    if (request.getEventsCount() > MAX_EVENTS) {
      throw Fields.invalid(
          "events", "has " + request.getEventsCount() + " entries; the limit is " + MAX_EVENTS);
    }
  }

  /**
   * Sorts a definition and drops its unknown fields, which a later release would apply differently.
   */
  static IndexDefinition normalize(IndexDefinition definition) {
    UnknownFieldSet none = UnknownFieldSet.getDefaultInstance();
    List<IndexField> fields =
        definition.getFieldsList().stream()
            .map(field ->
                field.toBuilder()
                    .setUnknownFields(none)
                    .clearTypes()
                    .addAllTypes(new TreeSet<>(field.getTypesList()))
                    .build())
            .distinct()
            .sorted(
                Comparator.comparing(
                    IndexField::toByteString, ByteString.unsignedLexicographicalComparator()))
            .toList();
    return definition.toBuilder().setUnknownFields(none).clearFields().addAllFields(fields).build();
  }

  /** Whether two normalized definitions differ at most in how they group types into fields. */
  static boolean areEquivalent(IndexDefinition one, IndexDefinition other) {
    return one.getIgnoreCase() == other.getIgnoreCase() && perType(one).equals(perType(other));
  }

  private static Set<IndexField> perType(IndexDefinition definition) {
    return definition.getFieldsList().stream()
        .flatMap(field ->
            field.getTypesCount() == 0
                ? Stream.of(field)
                : field.getTypesList().stream()
                    .map(type -> field.toBuilder().clearTypes().addTypes(type).build()))
        .collect(Collectors.toSet());
  }
}
