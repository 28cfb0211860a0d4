package io.varve.pekko;

import io.varve.client.VarveClient;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** An actor system's clients: one for the three plugins of each configuration block. */
final class Clients implements Extension {
  private static final AbstractExtensionId<Clients> ID =
      new AbstractExtensionId<>() {
        @Override
        public Clients createExtension(ExtendedActorSystem system) {
          return new Clients();
        }
      };

  private final Map<String, VarveClient> byBlock = new ConcurrentHashMap<>();

  /** Returns the client of a plugin's event log. It closes when the system terminates. */
  static VarveClient of(ActorSystem system, String pluginId) {
    return ID.get(system)
        .byBlock
        .computeIfAbsent(
            Settings.blockOf(pluginId),
            path -> {
              VarveClient client = Settings.newClient(system.settings().config(), path);
              system.registerOnTermination(client::close);
              return client;
            });
  }
}
