package io.varve.pekko;

import io.varve.client.AppendResult;
import io.varve.client.Event;
import io.varve.client.ExpectedVersion;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;

/**
 * An entity's deletions and snapshots, which the journal and the snapshot store share. Thread-safe.
 */
final class Store {
  /** Deletions can wait, so they leave most of the client's capacity to recoveries and writes. */
  private static final int MAX_DELETIONS = 64;

  static final String NOTICE = "_varve/ErasureNotice";

  final VarveClient log;
  final Scans scans;
  final Snapshots snapshots;
  private final Limiter deletions;

  /** What a deletion of events records depends on the snapshots, so one order covers both. */
  private final PendingWrites pending = new PendingWrites();

  /** By entity; completing one gives priority to all of its waiting deletions. */
  private final Map<String, CompletableFuture<Void>> awaited = new ConcurrentHashMap<>();

  Store(ActorSystem system, VarveClient log, String snapshotLog) {
    this.log = log;
    scans = new Scans(system.dispatcher());
    snapshots = new Snapshots(log.log(snapshotLog), scans, new Payloads(system));
    deletions = new Limiter(MAX_DELETIONS, system.dispatcher());
  }

  CompletableFuture<DeletedEvents> deletedEvents(String persistenceId) {
    return scans.newest(log, DeletedEvents.PREFIX + persistenceId).thenApply(Store::deletedEvents);
  }

  private static DeletedEvents deletedEvents(Optional<Event> record) {
    return record.map(DeletedEvents::of).orElse(DeletedEvents.NONE);
  }

  CompletableFuture<Void> saveSnapshot(SnapshotMetadata metadata, Object state) {
    List<NewEvent> events = snapshots.encode(metadata, state);
    prioritizeDeletions(metadata.persistenceId());
    return pending.write(metadata.persistenceId(), () -> snapshots.save(events));
  }

  /** Loads the newest snapshot that matches, unless an erasure has outdated it. */
  CompletableFuture<Optional<SelectedSnapshot>> loadSnapshot(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    prioritizeDeletions(persistenceId);
    return pending
        .read(persistenceId, () -> snapshots.findIfAny(persistenceId, criteria))
        .thenCompose(found -> found.map(this::unlessOutdated).orElse(none()));
  }

  private CompletableFuture<Optional<SelectedSnapshot>> unlessOutdated(Event snapshot) {
    return isOutdated(snapshot, deletedEvents(snapshot.source()))
        .thenCompose(
            outdated -> outdated ? none() : snapshots.decode(snapshot).thenApply(Optional::of));
  }

  private static <T> CompletableFuture<Optional<T>> none() {
    return CompletableFuture.completedFuture(Optional.empty());
  }

  /** Returns whether an erasure follows a snapshot. It reads only the entity's notices. */
  private CompletableFuture<Boolean> isOutdated(
      Event snapshot, CompletableFuture<DeletedEvents> deleted) {
    long sequenceNr = Snapshots.sequenceNr(snapshot);
    Filter notices =
        new Filter(List.of(FilterItem.builder().source(snapshot.source()).types(NOTICE).build()));
    AtomicLong newestNotice = new AtomicLong();
    return scans
        .events(
            log,
            scans.page(log, Pages.first(ReadOptions.builder().filter(notices).backward())),
            event -> {
              newestNotice.set(event.isErasureNotice() ? event.version() : 0);
              return !event.isErasureNotice();
            })
        .thenCombine(
            deleted,
            (done, events) -> newestNotice.get() > sequenceNr || events.outdates(sequenceNr));
  }

  /** Deletes events up to a version that the entity has reached. */
  CompletableFuture<Void> deleteEvents(String persistenceId, long upTo) {
    return inTurn(persistenceId, () -> record(persistenceId, upTo, 0));
  }

  CompletableFuture<Void> deleteSnapshots(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return inTurn(
        persistenceId,
        () ->
            snapshots
                .delete(persistenceId, criteria)
                .thenCompose(mayBeLast -> mayBeLast ? record(persistenceId, 0, 0) : Futures.DONE));
  }

  private CompletableFuture<Void> inTurn(
      String persistenceId, Supplier<CompletionStage<Void>> deletion) {
    CompletableFuture<Void> signal = new CompletableFuture<>();
    CompletableFuture<Void> earlier = awaited.put(persistenceId, signal);
    if (earlier != null) {
      var unused = signal.thenAccept(earlier::complete);
    }
    return pending
        .write(persistenceId, () -> deletions.run(deletion, signal))
        .whenComplete((done, failure) -> awaited.remove(persistenceId, signal));
  }

  /** A recovery or snapshot follows the entity's deletions, but must not wait for a whole burst. */
  private void prioritizeDeletions(String persistenceId) {
    CompletableFuture<Void> signal = awaited.get(persistenceId);
    if (signal != null) {
      signal.complete(null);
    }
  }

  /**
   * Records which events are deleted, and which of those a snapshot now replaces.
   *
   * @param minVersion a version that the records are known to have, which a gap marker may not show
   */
  private CompletableFuture<Void> record(String persistenceId, long upTo, long minVersion) {
    String source = DeletedEvents.PREFIX + persistenceId;
    return scans
        .newest(log, source)
        .thenCompose(
            newest -> {
              DeletedEvents old = deletedEvents(newest);
              long deleted = Math.max(old.deleted(), upTo);
              long version = Math.max(minVersion, newest.map(Event::version).orElse(0L));
              return validSnapshot(persistenceId, old, deleted)
                  .thenApply(snapshot -> old.upTo(deleted, snapshot))
                  .thenCompose(
                      now ->
                          now.equals(old)
                              ? Futures.DONE
                              : log.appendAsync(
                                      now.toRecord(persistenceId),
                                      ExpectedVersion.exactly(source, version))
                                  .thenCompose(
                                      result ->
                                          result instanceof AppendResult.Conflict conflict
                                              ? record(
                                                  persistenceId,
                                                  upTo,
                                                  conflict.failed().get(0).foundVersion())
                                              : Futures.DONE));
            });
  }

  /**
   * Returns the sequence number of the newest snapshot, or 0. If that covers the deleted events, so
   * does any erasure that outdates it, which therefore needs no check.
   */
  private CompletableFuture<Long> validSnapshot(
      String persistenceId, DeletedEvents old, long deleted) {
    return snapshots
        .newestIfAnyLog(persistenceId)
        .thenCompose(
            found -> {
              long sequenceNr = found.map(Snapshots::sequenceNr).orElse(0L);
              return found.isEmpty() || sequenceNr >= deleted
                  ? CompletableFuture.completedFuture(sequenceNr)
                  : isOutdated(found.get(), CompletableFuture.completedFuture(old))
                      .thenApply(outdated -> outdated ? 0 : sequenceNr);
            });
  }
}
