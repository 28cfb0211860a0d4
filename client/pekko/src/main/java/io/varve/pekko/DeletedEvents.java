package io.varve.pekko;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * What Pekko has deleted of an entity's events, as versions; 0 = none. The newest record in a
 * second source per entity counts. It tells those deletions from other gaps, and needs no right but
 * {@code append}.
 *
 * <p>A recovery skips deleted events, unless a snapshot replaced them that it has not loaded. That
 * snapshot may be lost, or may have been saved by another instance during the recovery.
 *
 * @param discarded no snapshot replaces the deleted events up to this
 * @param replaced a snapshot replaces the later ones up to this
 * @param deleted Pekko has deleted the events up to this
 */
record DeletedEvents(long discarded, long replaced, long deleted) {
  static final String PREFIX = "pekko-deleted/";
  static final String TYPE = "PekkoEventsDeleted";
  static final DeletedEvents NONE = new DeletedEvents(0, 0, 0);

  /** A gap marker, and an erasure's stub or notice, record nothing. */
  static DeletedEvents of(Event record) {
    if (!record.type().equals(TYPE)) {
      return NONE;
    }
    JsonNode data = Payloads.parse(record.data());
    long deleted = data.path("upToVersion").asLong(0);
    return new DeletedEvents(
        data.path("discardedUpToVersion").asLong(0),
        data.path("replacedUpToVersion").asLong(deleted),
        deleted);
  }

  NewEvent toRecord(String persistenceId) {
    return NewEvent.builder(PREFIX + persistenceId, TYPE)
        .data(
            JsonNodeFactory.instance
                .objectNode()
                .put("upToVersion", deleted)
                .put("discardedUpToVersion", discarded)
                .put("replacedUpToVersion", replaced)
                .toString())
        .contentType("application/json")
        .build();
  }

  /**
   * @param snapshot the sequence number of the entity's newest valid snapshot; 0 = none
   */
  DeletedEvents upTo(long version, long snapshot) {
    return snapshot == 0
        ? new DeletedEvents(version, version, version)
        : new DeletedEvents(discarded, Math.max(replaced, Math.min(snapshot, version)), version);
  }

  /**
   * A snapshot that did not count for a deletion predates an erasure, whose notice may be trimmed.
   */
  boolean outdates(long snapshot) {
    return snapshot < discarded;
  }

  /** The version after which to replay, given the loaded snapshot's; 0 = none. */
  long replayAfter(long snapshot) {
    long start = snapshot > 0 ? snapshot : discarded;
    return start >= replaced ? Math.max(start, deleted) : start;
  }

  /** Whether to skip an event after {@link #replayAfter}. */
  boolean skips(long version) {
    return replaced < version && version <= deleted;
  }
}
