package io.varve.client.internal;

import io.varve.client.Index;
import io.varve.client.Index.Field;
import io.varve.client.Index.Place;
import io.varve.client.IndexStatus;
import io.varve.client.UnimplementedException;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexField;

/** Converts field indexes to and from protobuf messages. */
public final class IndexMessages {
  private IndexMessages() {}

  static IndexDefinition message(Index index) {
    return IndexDefinition.newBuilder()
        .setName(index.name())
        .addAllFields(index.fields().stream().map(IndexMessages::message).toList())
        .setIgnoreCase(index.ignoreCase())
        .build();
  }

  private static IndexField message(Field field) {
    IndexField.Builder to = IndexField.newBuilder().addAllTypes(field.types());
    return switch (field.place()) {
      case DATA -> to.setData(field.pointer()).build();
      case METADATA -> to.setMetadata(field.pointer()).build();
      case EVENT_ID -> to.setId(true).build();
    };
  }

  public static Index index(IndexDefinition from) {
    return new Index(
        from.getName(),
        from.getFieldsList().stream().map(IndexMessages::field).toList(),
        from.getIgnoreCase());
  }

  static IndexStatus status(io.varve.proto.v1.IndexStatus from) {
    return new IndexStatus(
        index(from.getDefinition()),
        switch (from.getState()) {
          case INDEX_STATE_BUILDING -> IndexStatus.State.BUILDING;
          case INDEX_STATE_READY -> IndexStatus.State.READY;
          case INDEX_STATE_DROPPING -> IndexStatus.State.DROPPING;
          case INDEX_STATE_UNSPECIFIED, UNRECOGNIZED ->
              throw new UnimplementedException("an index has a state unknown to this client");
        },
        from.getRemainingPositions(),
        from.getTotalPositions(),
        from.getIndexedEvents(),
        from.getUnindexableEvents(),
        from.getUnindexablePositionsList(),
        from.getNewestExpired());
  }

  private static Field field(IndexField from) {
    return switch (from.getPlaceCase()) {
      case DATA -> new Field(Place.DATA, from.getData(), from.getTypesList());
      case METADATA -> new Field(Place.METADATA, from.getMetadata(), from.getTypesList());
      case ID -> new Field(Place.EVENT_ID, "", from.getTypesList());
      case PLACE_NOT_SET ->
          throw new UnimplementedException("an index has a kind of field unknown to this client");
    };
  }
}
