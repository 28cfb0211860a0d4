package io.varve.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Starts actor systems that use the plugins, and terminates them after each test. */
final class Systems implements AfterEachCallback {
  private final List<ActorSystem> started = new ArrayList<>();

  static Config config(String target, String log, String more) {
    return ConfigFactory.parseString(more)
        .withFallback(
            ConfigFactory.parseString(
                """
                varve.pekko.journal { target = "%s", log = "%s" }
                pekko.persistence.journal.plugin = varve.pekko.journal
                pekko.persistence.snapshot-store.plugin = varve.pekko.snapshot
                pekko.actor.serialization-bindings."io.varve.pekko.Account$Json" = jackson-json
                """
                    .formatted(target, log)));
  }

  ActorSystem start(Config config) {
    Config logging =
        ConfigFactory.parseString(
            "pekko { loggers = [org.apache.pekko.event.slf4j.Slf4jLogger], log-dead-letters = 0 }");
    ActorSystem system =
        ActorSystem.create("test", ConfigFactory.load(config.withFallback(logging)));
    started.add(system);
    return system;
  }

  static void stop(ActorSystem system) {
    system.terminate();
    Entity.await(system.getWhenTerminated().toCompletableFuture());
  }

  @Override
  public void afterEach(ExtensionContext context) {
    started.forEach(Systems::stop);
    started.clear();
  }
}
