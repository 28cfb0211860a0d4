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

/** An actor system's clients: one for the three plugins of each configuration block. */
final class Clients implements Extension {
  private static final AbstractExtensionId<Clients> ID =
      new AbstractExtensionId<>() {
        @Override
        public Clients createExtension(ExtendedActorSystem system) {
          return new Clients();
        }
      };

  private final Map<String, VarveClient> byJournal = new ConcurrentHashMap<>();

  /** Returns the client of a plugin's event log. It closes when the system terminates. */
  static VarveClient of(ActorSystem system, String pluginId) {
    String journalId = Settings.journalOf(pluginId);
    // Pekko has kept any settings that an entity gave at run time, but requires the path here too.
    Config journal =
        Persistence.get(system)
            .journalConfigFor(journalId, ConfigFactory.empty().atPath(journalId));
    return ID.get(system)
        .byJournal
        .computeIfAbsent(
            journalId,
            path -> {
              VarveClient client = Settings.newClient(system.settings().config(), path, journal);
              system.registerOnTermination(client::close);
              return client;
            });
  }
}
