package io.varve.pekko;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * Takes the key of a deleted snapshot or chunk. Unlike a tombstone, it shows in a listing of keys,
 * which can therefore stop at it.
 *
 * @param version the version of the deleted event
 * @param allEarlier the snapshots with lower sequence numbers were deleted too
 */
record DeletedSnapshot(long version, boolean allEarlier) {
  static final String TYPE = "SnapshotDeleted";

  /** A tombstone, which earlier releases wrote, only implies that the deleted event precedes it. */
  static Optional<DeletedSnapshot> of(Event event) {
    if (!event.type().equals(TYPE)) {
      return Optional.empty();
    }
    JsonNode data = Payloads.parse(event.data());
    return Optional.of(
        new DeletedSnapshot(
            data.path("version").asLong(event.version() - 1),
            data.path("allEarlier").asBoolean(false)));
  }

  NewEvent toRecord(String persistenceId, String key) {
    return NewEvent.builder(persistenceId, TYPE)
        .key(key)
        .data("{\"version\":" + version + ",\"allEarlier\":" + allEarlier + "}")
        .contentType("application/json")
        .build();
  }
}
