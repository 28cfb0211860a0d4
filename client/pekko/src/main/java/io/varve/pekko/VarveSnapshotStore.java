package io.varve.pekko;

import com.typesafe.config.Config;
import java.util.Optional;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;

/** The plugin {@code varve.pekko.snapshot}. Pekko creates it. */
public final class VarveSnapshotStore extends SnapshotStore implements Pekko2.SnapshotStore {
  private final Store store;

  /** Pekko passes the plugin's settings and their path. */
  public VarveSnapshotStore(Config config, String pluginId) {
    ActorSystem system = context().system();
    Settings.checkSnapshotStore(system.settings().config(), pluginId, config);
    store = Clients.store(system, pluginId);
  }

  @Override
  public PluginResult<Optional<SelectedSnapshot>> doLoadAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return PluginResult.of(store.loadSnapshot(persistenceId, criteria));
  }

  @Override
  public PluginResult<Void> doSaveAsync(SnapshotMetadata metadata, Object state) {
    return PluginResult.of(store.saveSnapshot(metadata, state));
  }

  @Override
  public PluginResult<Void> doDeleteAsync(SnapshotMetadata metadata) {
    long sequenceNr = metadata.sequenceNr();
    return doDeleteAsync(
        metadata.persistenceId(),
        new SnapshotSelectionCriteria(sequenceNr, Long.MAX_VALUE, sequenceNr, 0));
  }

  @Override
  public PluginResult<Void> doDeleteAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return PluginResult.of(store.deleteSnapshots(persistenceId, criteria));
  }
}
