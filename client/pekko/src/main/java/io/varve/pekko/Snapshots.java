package io.varve.pekko;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.LatestOptions;
import io.varve.client.LatestPage;
import io.varve.client.LogNotFoundException;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.io.ByteArrayOutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Keeps snapshots as keyed events, in a source per entity. Keys sort from the highest sequence
 * number down. A large snapshot has its data in chunks, under {@code KEY/UUID/NUMBER}, and its own
 * event follows the last of them.
 */
final class Snapshots {
  private static final String SNAPSHOT = "Snapshot";
  private static final String CHUNK = "SnapshotChunk";
  private static final String DELETED = "SnapshotDeleted";
  private static final String NOTICE = "_varve/ErasureNotice";

  private static final int KEY_DIGITS = 19;
  private static final int TOMBSTONES_PER_APPEND = 1_000;

  private final VarveClient journal;
  private final VarveClient log;
  private final ActorSystem system;
  private final Payloads payloads;

  Snapshots(VarveClient journal, ActorSystem system) {
    this.journal = journal;
    this.log = journal.log(journal.logName() + "-snapshots");
    this.system = system;
    this.payloads = new Payloads(system);
  }

  /** Serializes on the caller's thread, and returns the events for {@link #save}. */
  List<NewEvent> encode(SnapshotMetadata snapshot, Object state) {
    Payloads.Serialized serialized = payloads.serialize(state, snapshot.metadata());
    String key = key(snapshot.sequenceNr());
    NewEvent.Builder event =
        NewEvent.builder(snapshot.persistenceId(), CHUNK)
            .occurred(Instant.ofEpochMilli(snapshot.timestamp()));
    List<NewEvent> events = new ArrayList<>();
    if (serialized.data().size() <= Payloads.MAX_BYTES) {
      event.data(serialized.data()).contentType(serialized.contentType());
    } else {
      byte[] data = serialized.data().toByteArray();
      // Unique, so that a failed overwrite leaves the earlier snapshot whole.
      String prefix = key + "/" + UUID.randomUUID() + "/";
      for (int from = 0; from < data.length; from += Payloads.MAX_BYTES) {
        int to = Math.min(data.length, from + Payloads.MAX_BYTES);
        event.key(prefix + String.format(Locale.ROOT, "%04d", events.size()));
        events.add(event.data(Bytes.wrap(Arrays.copyOfRange(data, from, to))).build());
      }
      serialized.metadata().put("chunkKeyPrefix", prefix).put("bytes", data.length);
      event.data(Bytes.empty());
    }
    serialized.metadata().put("sequenceNr", snapshot.sequenceNr());
    events.add(event.type(SNAPSHOT).key(key).metadata(serialized.metadata().toString()).build());
    return events;
  }

  CompletionStage<Void> save(List<NewEvent> events) {
    CompletableFuture<Void> saved = CompletableFuture.completedFuture(null);
    for (NewEvent event : events) {
      saved = saved.thenCompose(done -> log.appendAsync(event).thenAccept(AppendResult::orThrow));
    }
    return saved;
  }

  /** Finds the event of the newest snapshot that matches. */
  CompletionStage<Optional<Event>> find(String persistenceId, SnapshotSelectionCriteria criteria) {
    return matching(persistenceId, criteria, 1)
        .filter(event -> event.type().equals(SNAPSHOT))
        .runWith(Sink.headOption(), system);
  }

  CompletionStage<SelectedSnapshot> decode(Event snapshot) {
    JsonNode metadata = Payloads.metadata(snapshot);
    return data(snapshot, metadata)
        .thenApplyAsync(
            data ->
                new SelectedSnapshot(
                    new SnapshotMetadata(
                        snapshot.source(),
                        sequenceNr(snapshot),
                        timestamp(snapshot),
                        payloads.pekkoMetadata(metadata)),
                    payloads.deserialize(data, metadata)),
            system.dispatcher());
  }

  private CompletionStage<byte[]> data(Event snapshot, JsonNode metadata) {
    if (!metadata.has("chunkKeyPrefix")) {
      return CompletableFuture.completedFuture(snapshot.data().toByteArray());
    }
    ByteArrayOutputStream data = new ByteArrayOutputStream();
    return latest(
            LatestOptions.builder(snapshot.source())
                .keyPrefix(metadata.get("chunkKeyPrefix").asText()))
        .runForeach(chunk -> data.writeBytes(chunk.data().toByteArray()), system)
        .thenApply(
            done -> {
              if (data.size() != metadata.get("bytes").asInt()) {
                throw new IllegalStateException(
                    "the snapshot of '%s' at sequence number %d lacks chunks, which were deleted or have expired"
                        .formatted(snapshot.source(), sequenceNr(snapshot)));
              }
              return data.toByteArray();
            });
  }

  CompletionStage<Done> delete(String persistenceId, SnapshotSelectionCriteria criteria) {
    return matching(persistenceId, criteria, LatestOptions.MAX_PAGE_SIZE)
        .map(
            event ->
                NewEvent.builder(persistenceId, DELETED).key(event.key()).tombstone(true).build())
        .grouped(TOMBSTONES_PER_APPEND)
        .mapAsync(1, events -> log.appendAsync(AppendRequest.of(events, List.of())))
        .runForeach(AppendResult::orThrow, system);
  }

  /** Returns whether an entity has a snapshot that no erasure has outdated. */
  CompletionStage<Boolean> anyValid(String persistenceId) {
    return find(persistenceId, SnapshotSelectionCriteria.latest())
        .thenCompose(
            found ->
                found.isEmpty()
                    ? CompletableFuture.completedFuture(false)
                    : isErased(found.get()).thenApply(erased -> !erased))
        .exceptionallyCompose(
            failure ->
                Futures.explain(failure) instanceof LogNotFoundException
                    ? CompletableFuture.completedFuture(false)
                    : CompletableFuture.failedFuture(failure));
  }

  /** Returns whether an erasure's notice follows a snapshot. It reads no other events. */
  CompletionStage<Boolean> isErased(Event snapshot) {
    Filter notices =
        new Filter(List.of(FilterItem.builder().source(snapshot.source()).types(NOTICE).build()));
    return Pages.events(journal, ReadOptions.builder().filter(notices).backward())
        .filter(Event::isErasureNotice)
        .runWith(Sink.headOption(), system)
        .thenApply(newest -> newest.map(Event::version).orElse(0L) > sequenceNr(snapshot));
  }

  /** Lists the snapshots that match, with their chunks, newest first. */
  private Source<Event, NotUsed> matching(
      String persistenceId, SnapshotSelectionCriteria criteria, int pageSize) {
    long max = criteria.maxSequenceNr();
    return latest(
            LatestOptions.builder(persistenceId)
                .afterKey(max == Long.MAX_VALUE ? "" : key(max + 1) + "~")
                .pageSize(pageSize))
        .takeWhile(event -> sequenceNr(event) >= criteria.minSequenceNr())
        .filter(event -> matches(event, criteria));
  }

  private Source<Event, NotUsed> latest(LatestOptions.Builder options) {
    return Pages.of(
        options.build(), log::readLatestPageAsync, LatestPage::events, LatestPage::next);
  }

  private static boolean matches(Event event, SnapshotSelectionCriteria criteria) {
    long sequenceNr = sequenceNr(event);
    long timestamp = timestamp(event);
    return criteria.minSequenceNr() <= sequenceNr
        && sequenceNr <= criteria.maxSequenceNr()
        && criteria.minTimestamp() <= timestamp
        && timestamp <= criteria.maxTimestamp();
  }

  private static String key(long sequenceNr) {
    return String.format(Locale.ROOT, "%019d", Long.MAX_VALUE - sequenceNr);
  }

  static long sequenceNr(Event event) {
    return Long.MAX_VALUE - Long.parseLong(event.key(), 0, KEY_DIGITS, 10);
  }

  private static long timestamp(Event event) {
    return event.occurred().orElse(event.recorded()).toEpochMilli();
  }
}
