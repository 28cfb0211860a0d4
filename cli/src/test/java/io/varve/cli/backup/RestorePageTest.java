package io.varve.cli.backup;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.cli.DocumentedCommands;
import io.varve.cli.PageCommands;
import io.varve.cli.SharedCluster;
import io.varve.testing.Checkout;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Runs the examples of docs/restore.md and docs/recovery-reference.md. */
@ExtendWith(SharedCluster.class)
@Tag("system")
class RestorePageTest {
  private static final Path PAGE = Checkout.file("docs/recovery-reference.md");
  private static final String DOCUMENTED_TARGET = "/mnt/backups/varve";

  @TempDir Path directory;

  @Test
  void documentedCommandsBootstrapCluster(Cli cli, TestCluster cluster) throws Exception {
    String source = "page-" + UUID.randomUUID();
    String backups = directory.resolve("backups").toString();
    assertThat(cli.run("append", "--source", source, "--type", "T").exit()).isZero();
    // As the page does for a cluster that has lost its majority.
    String backup =
        snippet("restore-backup-survivor")
            .replace(DOCUMENTED_TARGET, backups)
            .replace("node-3.example:4520", cluster.address("node-3"));
    run(backup);

    try (CliNodes nodes = new CliNodes(directory)) {
      for (int node = 0; node < 3; node++) {
        Files.copy(nodes.config(node), directory.resolve("node-" + (node + 1) + ".yaml"));
      }

      assertThat(run(snippet("restore-cluster").replace(DOCUMENTED_TARGET, backups)))
          .contains(" is restored up to position ")
          .contains("Start n1 now, then n2, n3 with empty data directories.");

      assertThat(snippet("restore-start-nodes").lines())
          .containsExactly(
              "varve node --config node-1.yaml",
              "varve node --config node-2.yaml",
              "varve node --config node-3.yaml");
      nodes.startAll();
      assertThat(nodes.cli().run("source", source, "--json").onlyJson().get("version").asLong())
          .isEqualTo(1);
    }
  }

  @Test
  void forkKeepsItsErasuresButNotItsDropsOnceDeleted() throws Exception {
    String backups = directory.resolve("backups").toString();
    try (TestCluster production =
            TestCluster.whole(directory.resolve("production"), 1).start().awaitReady();
        CliNodes trial = new CliNodes(Files.createDirectory(directory.resolve("trial")));
        CliNodes next = new CliNodes(Files.createDirectory(directory.resolve("next")))) {
      Cli cli = new Cli().with("VARVE_TARGET", production.target());
      cli.run("log", "create", "tenant-acme", "--json").done();
      cli.run("append", "--source=person", "--type=T", "--json").done();
      String monday = cli.run("backup", backups, "--json").done().get("backup").asString();
      String identity =
          cli.run("restore", backups, "--config=" + trial.config(0), "--json")
              .done()
              .get("logIdentity")
              .asString();
      trial.startAll();
      trial.cli().run("erase", "--source=person", "--reason=trial", "--yes", "--json").done();
      PageCommands page = new PageCommands(directory);
      UnaryOperator<String> adapt =
          line ->
              line.replace("trial:4520", trial.addresses())
                  .replace("production:4520", production.target())
                  .replace("IDENTITY", identity)
                  .replace("node-1.yaml", next.config(0).toString());

      assertThat(page.run(cli, snippet("restore-fork"), adapt).get(3)).contains(identity);
      String config = "--config=" + next.config(1);
      assertThat(cli.run("restore", backups, config).err()).contains("forks of one history");
      JsonNode ofMonday =
          cli.run("restore", backups, config, "--backup=" + monday, "--json").done();
      assertThat(ofMonday.get("droppedAgain")).hasToString("[\"tenant-acme\"]");

      String kept =
          "Logs that are kept, although a fork of this history has dropped them: tenant-acme.";
      assertThat(PAGE).content().contains(kept);
      assertThat(page.run(cli, snippet("restore-delete-fork"), adapt).get(1))
          .contains(kept, "are erased again: 1.");
    }
  }

  private String run(String script) throws Exception {
    return new DocumentedCommands(directory)
        .run(script, Map.of("PATH", directory + ":" + System.getenv("PATH")));
  }
}
