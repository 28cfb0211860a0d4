package io.varve.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.varve.client.VarveClient;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.persistence.Persistence;

/** An actor system's connections, for each configuration block. They close when it terminates. */
final class Clients implements Extension {
  private static final AbstractExtensionId<Clients> ID =
      new AbstractExtensionId<>() {
        @Override
        public Clients createExtension(ExtendedActorSystem system) {
          return new Clients();
        }
      };

  private final Map<String, Store> byJournal = new ConcurrentHashMap<>();

  /** Returns the store that a block's journal and snapshot store share. */
  static Store store(ActorSystem system, String pluginId) {
    return ID.get(system)
        .byJournal
        .computeIfAbsent(Settings.journalOf(pluginId), path -> newStore(system, path));
  }

  /** Creates a store with a client of its own, whose limit of open reads nothing else uses up. */
  static Store newStore(ActorSystem system, String journalId) {
    // Pekko has kept any settings that an entity gave at run time, but requires the path here too.
    Config journal =
        Persistence.get(system)
            .journalConfigFor(journalId, ConfigFactory.empty().atPath(journalId));
    String snapshotLog = Settings.snapshotLog(journalId, journal);
    VarveClient client = Settings.newClient(system.settings().config(), journalId, journal);
    system.registerOnTermination(client::close);
    return new Store(system, client, snapshotLog);
  }
}
