package io.varve.pekko;

import com.typesafe.config.Config;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import scala.concurrent.Future;

/** The plugin {@code varve.pekko.snapshot}. Pekko creates it. */
public final class VarveSnapshotStore extends SnapshotStore {
  private final ActorSystem system = context().system();
  private final PendingWrites pending = new PendingWrites();
  private final Deletions deletions;
  private final Snapshots snapshots;

  /** Pekko passes the plugin's settings and their path. */
  public VarveSnapshotStore(Config config, String pluginId) {
    VarveClient journal = Clients.of(system, pluginId);
    deletions = new Deletions(journal);
    snapshots = new Snapshots(journal, system);
  }

  @Override
  public Future<Optional<SelectedSnapshot>> doLoadAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return Futures.toScala(
        pending
            .read(persistenceId, () -> snapshots.find(persistenceId, criteria))
            .thenCompose(
                found ->
                    found.isPresent()
                        ? unlessErased(found.get())
                        : CompletableFuture.completedFuture(Optional.empty())));
  }

  private CompletionStage<Optional<SelectedSnapshot>> unlessErased(Event snapshot) {
    long sequenceNr = Snapshots.sequenceNr(snapshot);
    return snapshots
        .removalAfter(snapshot)
        .thenCompose(
            removal -> {
              if (removal.isEmpty()) {
                return snapshots.decode(snapshot).thenApply(Optional::of);
              }
              if (removal.get().isErasureNotice()) {
                return CompletableFuture.completedFuture(Optional.empty());
              }
              // Even if Pekko has deleted those events, an erasure's notice may have been among
              // them.
              throw new IncompleteHistoryException(
                  snapshot.source(),
                  "events after its snapshot at sequence number %d have expired, %s"
                      .formatted(sequenceNr, removal.get().data().toUtf8()));
            });
  }

  @Override
  public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object state) {
    List<NewEvent> events = snapshots.encode(metadata, state);
    return Futures.toScala(pending.write(metadata.persistenceId(), () -> snapshots.save(events)));
  }

  @Override
  public Future<Void> doDeleteAsync(SnapshotMetadata metadata) {
    long sequenceNr = metadata.sequenceNr();
    return doDeleteAsync(
        metadata.persistenceId(),
        new SnapshotSelectionCriteria(sequenceNr, Long.MAX_VALUE, sequenceNr, 0));
  }

  @Override
  public Future<Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
    return Futures.toScala(
        pending.write(
            persistenceId,
            () ->
                snapshots
                    .delete(persistenceId, criteria)
                    .thenCompose(done -> snapshots.anyValid(persistenceId))
                    .thenCompose(
                        remains ->
                            remains
                                ? CompletableFuture.completedFuture(null)
                                : deletions.discardDeleted(persistenceId))));
  }
}
