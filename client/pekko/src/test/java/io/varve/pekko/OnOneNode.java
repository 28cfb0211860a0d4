package io.varve.pekko;

import com.typesafe.config.Config;
import io.varve.cli.CliNodes;
import io.varve.client.Erasures;
import io.varve.client.VarveClient;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Gives a class one node, and each of its tests new logs. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class OnOneNode {
  @RegisterExtension final Systems systems = new Systems();

  CliNodes node;
  VarveClient log;
  VarveClient snapshots;
  private VarveClient client;

  @BeforeAll
  void startNode(@TempDir Path directory) {
    node = new CliNodes(directory, List.of("n1"));
    node.startAll();
    client = VarveClient.builder().target(node.addresses()).build();
  }

  @AfterAll
  void stopNode() {
    client.close();
    node.close();
  }

  @BeforeEach
  void createLogs() {
    log = client.log("pekko-" + UUID.randomUUID());
    snapshots = client.log(log.logName() + "-snapshots");
    client.logs().create(List.of(log.logName(), snapshots.logName()));
  }

  Config config(String more) {
    return Systems.config(node.addresses(), log.logName(), more);
  }

  ActorSystem start(String more) {
    return systems.start(config(more));
  }

  static void erase(VarveClient in, String source) {
    in.erasures().erase(new Erasures.Selection.Source(source), "test");
  }
}
