package io.varve.pekko;

import com.typesafe.config.Config;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.ReadConsistency;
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
  private final VarveClient journal;
  private final Deletions deletions;
  private final Snapshots snapshots;

  /** Pekko passes the plugin's settings and their path. */
  public VarveSnapshotStore(Config config, String pluginId) {
    Settings.checkSnapshotStore(system.settings().config(), pluginId, config);
    journal = Clients.of(system, pluginId);
    snapshots = new Snapshots(journal, system);
    deletions = new Deletions(journal, snapshots);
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
    return snapshots
        .isErased(snapshot)
        .thenCompose(
            erased ->
                erased
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : requireLaterEvents(snapshot)
                        .thenCompose(done -> snapshots.decode(snapshot))
                        .thenApply(Optional::of));
  }

  /** Even if Pekko has deleted the expired events, an erasure's notice may have been among them. */
  private CompletionStage<Void> requireLaterEvents(Event snapshot) {
    long sequenceNr = Snapshots.sequenceNr(snapshot);
    return journal
        .sourceAsync(snapshot.source(), ReadConsistency.linearizable())
        .thenAccept(
            entity -> {
              if (entity.expiredUpToVersion() > sequenceNr) {
                throw new IncompleteHistoryException(
                    snapshot.source(),
                    "events after its snapshot at sequence number %d have expired, up to %d"
                        .formatted(sequenceNr, entity.expiredUpToVersion()));
              }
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
                    .thenCompose(done -> deletions.discardUnlessReplaced(persistenceId))));
  }
}
