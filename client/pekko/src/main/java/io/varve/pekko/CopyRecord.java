package io.varve.pekko;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.PermissionDeniedException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.TimeBasedUUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The state of a copy from another journal: the newest event of one source.
 *
 * @param position the log's head when the copy was complete; empty until then
 * @param tags the tags whose events have their offsets in the other journal
 */
record CopyRecord(Optional<Long> position, Set<String> tags) {
  static final String SOURCE = "pekko-copy";
  static final CopyRecord STARTED = new CopyRecord(Optional.empty(), Set.of());

  private static final String STARTED_TYPE = "PekkoCopyStarted";
  private static final String FINISHED_TYPE = "PekkoCopyFinished";
  private static final String OFFSET = "copiedOffset";

  static CompletableFuture<Optional<CopyRecord>> read(Store store) {
    return store
        .scans
        .newest(store.log, SOURCE)
        .thenApply(newest -> newest.flatMap(CopyRecord::of));
  }

  private static Optional<CopyRecord> of(Event record) {
    if (!record.type().equals(FINISHED_TYPE)) {
      return Optional.of(STARTED).filter(started -> record.type().equals(STARTED_TYPE));
    }
    Set<String> tags = new HashSet<>();
    Payloads.parse(record.data()).path("tags").forEach(tag -> tags.add(tag.asString()));
    return Optional.of(new CopyRecord(Optional.of(record.position()), tags));
  }

  static NewEvent started() {
    return NewEvent.builder(SOURCE, STARTED_TYPE).build();
  }

  static NewEvent finished(Collection<String> tags) {
    ObjectNode data = JsonNodeFactory.instance.objectNode();
    tags.forEach(data.putArray("tags")::add);
    return NewEvent.builder(SOURCE, FINISHED_TYPE)
        .data(data.toString())
        .contentType("application/json")
        .build();
  }

  /** Fails while entities would recover from a part of their history. */
  static CompletableFuture<Void> requireNoneUnfinished(Store store) {
    return read(store)
        .exceptionallyCompose(
            // A token for some source prefixes cannot tell.
            failure ->
                Futures.explain(failure) instanceof PermissionDeniedException
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : CompletableFuture.failedFuture(failure))
        .thenAccept(copy -> {
          if (copy.equals(Optional.of(STARTED))) {
            throw new IllegalStateException(
                "the log '%s' has an unfinished copy of another journal. Run CopyJournal until it succeeds"
                    .formatted(store.log.logName()));
          }
        });
  }

  /**
   * Whether an offset is of a kind that other journals' queries by tag use, and is not the start.
   */
  static boolean isForeign(Offset offset) {
    return offset instanceof TimeBasedUUID
        || (offset instanceof Sequence sequence && sequence.value() != 0);
  }

  /** Orders two offsets of another journal. */
  static int compare(Offset one, Offset other) {
    if (one instanceof Sequence first && other instanceof Sequence second) {
      return first.compare(second);
    }
    if (one instanceof TimeBasedUUID first && other instanceof TimeBasedUUID second) {
      return first.compare(second);
    }
    throw new IllegalArgumentException("cannot order the offsets " + one + " and " + other);
  }

  static void putOffset(ObjectNode metadata, Offset offset) {
    if (offset instanceof Sequence sequence) {
      metadata.put(OFFSET, sequence.value());
    } else if (offset instanceof TimeBasedUUID time) {
      metadata.put(OFFSET, time.value().toString());
    }
  }

  /** Whether a copied event has what {@link #putOffset} stores for an offset. */
  static boolean hasOffset(Event event, Offset offset) {
    ObjectNode expected = JsonNodeFactory.instance.objectNode();
    putOffset(expected, offset);
    return Payloads.parse(event.metadata())
        .path(OFFSET)
        .asString("")
        .equals(expected.path(OFFSET).asString(""));
  }

  /** Whether a tag's event comes after an offset of the other journal. */
  boolean follows(Event event, Offset offset) {
    if (event.position() > position.orElseThrow()) {
      return true;
    }
    JsonNode copied = Payloads.parse(event.metadata()).get(OFFSET);
    return copied != null
        && compare(
                copied.isNumber()
                    ? Offset.sequence(copied.asLong())
                    : Offset.timeBasedUUID(UUID.fromString(copied.asString())),
                offset)
            > 0;
  }
}
