package io.varve.cli.doctor;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.cli.access.SecuredNodes;
import io.varve.testing.Eventually;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the sections of docs/runbook.md that need their own cluster. */
@Timeout(240)
@Tag("integration")
class RunbookRecoveryTest {

  @TempDir Path directory;

  private static void append(Cli cli, String source) {
    cli.run("append", "--source", source, "--type", "T", "--deadline", "60", "--json").done();
  }

  @Test
  void divergedNodeStaysOutAndItsEventsCanBeRecovered() throws Exception {
    try (CliNodes nodes = new CliNodes(directory)) {
      loseAnEventThatOnlyTheFirstNodeHas(nodes);
      nodes.start(0);

      Cli cli = nodes.cli();
      Cli.Result doctor =
          Eventually.value(
              () -> cli.run("doctor"),
              result -> result.out().contains("runbook.md#acknowledged-events-are-missing"));
      assertThat(doctor.exit()).isOne();
      Cli.Result verify = cli.run("verify", "--json");
      assertThat(verify.exit()).as(verify.toString()).isOne();
      assertThat(verify.onlyJson().at("/nodes/0/diverged").asString())
          .contains("has committed entries up to");

      nodes.stop(0);
      nodes.start(0);
      Eventually.holds(
          "it to stay out after a restart",
          () -> cli.run("cluster", "describe").out().contains("n1: it has stopped participating"));

      new Runbook(nodes, directory).run(0, snippet("runbook-rescue-events"), 0);
    }
    try (CliNodes rescued = new CliNodes(Files.createDirectory(directory.resolve("rescued")))) {
      String backups = directory.resolve("rescue").toString();
      rescued.cli().run("restore", backups, "--config=" + rescued.config(0), "--json").done();
      rescued.start(0);
      rescued.awaitReads(0);
      assertThat(rescued.cli().run("export", "--target", rescued.address(0)).out())
          .contains("\"source\":\"precious\"");
    }
  }

  /** Commits an event on n1 and n2. Then n2's disk is rolled back, and n2 and n3 elect a leader. */
  private void loseAnEventThatOnlyTheFirstNodeHas(CliNodes nodes) throws IOException {
    nodes.startAll();
    nodes.cli().run("cluster", "transfer-leader", "n1", "--deadline=60", "--json").done();
    nodes.stop(2);
    Path earlier = directory.resolve("earlier");
    try (Stream<Path> files = Files.walk(nodes.data(1))) {
      for (Path file : files.toList()) {
        Files.copy(file, earlier.resolve(nodes.data(1).relativize(file)));
      }
    }
    append(nodes.cli(), "precious");
    nodes.stop(1);
    nodes.stop(0);
    nodes.loseDisk(1);
    Files.move(earlier, nodes.data(1));
    nodes.start(1);
    nodes.start(2);
    append(nodes.cli(), "other");
    assertThat(nodes.cli().run("source", "precious", "--json").done().get("version").asInt())
        .isZero();
  }

  @Test
  void clusterMovedToNewAddressesKeepsEvents() throws Exception {
    try (CliNodes nodes = new CliNodes(directory)) {
      nodes.startAll();
      append(nodes.cli(), "before");
      assertThat(new Runbook(nodes, directory).run(0, snippet("runbook-move-backup"), 0))
          .contains(" is complete: ");
    }
    // The same directories, and other ports.
    try (CliNodes moved = new CliNodes(directory)) {
      Runbook runbook = new Runbook(moved, directory);
      for (int machine = 0; machine < 3; machine++) {
        runbook.run(machine, snippet("runbook-move-set-aside"), 0);
      }
      runbook.run(0, snippet("runbook-move-restore"), 0);
      moved.startAll();

      assertThat(moved.cli().run("source", "before", "--json").done().get("version").asInt())
          .isOne();
      append(moved.cli(), "after");
    }
  }

  @Tag("system")
  @Test
  void newAdministratorTokenReplacesLostOne() throws Exception {
    String script = snippet("runbook-new-token") + "echo $VARVE_TOKEN";
    List<String> printed = Programs.run(List.of("sh", "-ec", script)).lines().toList();
    try (SecuredNodes cluster = new SecuredNodes(directory)) {
      cluster.nodes.with(Map.of("VARVE_SECURITY_ADMINISTRATOR_HASHES", printed.get(0).strip()));
      for (int machine = 0; machine < 3; machine++) {
        cluster.nodes.stop(machine);
        cluster.nodes.startAll();
      }

      assertThat(cluster.cli().run("access", "list").exit()).as("the lost one").isOne();
      assertThat(cluster.cli().with("VARVE_TOKEN", printed.get(1)).run("access", "list").exit())
          .isZero();
    }
  }
}
