package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.gateway.identity.ClientKeyPair;
import io.varve.node.NodeConfig;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** A target that holds the backups of several logs: restored from each other, or unrelated. */
@Timeout(180)
class SeveralLogsTest {
  @TempDir Path root;
  private TestCluster cluster;
  private Cli cli;

  @BeforeEach
  void createNode() {
    cluster = TestCluster.fromConfigFiles(root, List.of("n1"), NodeConfig::load);
    cli = new Cli().with("VARVE_TARGET", cluster.target());
  }

  @AfterEach
  void assertNoHalt() {
    assertThat(cluster.halts()).isEmpty();
  }

  private String target() {
    return root.resolve("target").toString();
  }

  private String config() {
    return "--config=" + cluster.configFile("n1");
  }

  /** Starts a single node, runs these commands, backs the node up, and wipes its disk. */
  private Cli.Result backUpAfter(String... commands) {
    try {
      cluster.start().awaitReady();
      for (String command : commands) {
        cli.run((command + " --json").split(" ")).done();
      }
      return cli.run("backup", target(), "--json");
    } finally {
      cluster.stop();
      cluster.wipe("n1");
    }
  }

  private Cli.Result restore(JsonNode backup) {
    return cli.run("restore", target(), config(), "--json", "--backup=" + name(backup));
  }

  private static String name(JsonNode backup) {
    return backup.get("backup").asString();
  }

  @Test
  void backupOfWipedNodeDoesNotHideBackupsOfItsOldLog() throws Exception {
    JsonNode old = backUpAfter("append --source=precious --type=T").done();
    Cli.Result empty = backUpAfter();
    assertThat(empty.err()).contains("the target holds backups of another: " + name(old));

    Cli.Result refused = cli.run("restore", target(), config());
    assertThat(refused.exit()).isOne();
    assertThat(refused.err()).contains("unrelated logs", name(old), name(empty.done()));

    String delete = "--log=" + empty.done().get("logIdentity").asString();
    assertThat(cli.run("backup", "delete", target(), delete, "--json").done().get("deleted"))
        .containsExactly(empty.done().get("backup"));
    assertThat(cli.run("backup", "delete", target(), "--backup=" + name(old)).err())
        .contains("no backup would be left");
    assertThat(name(cli.run("restore", target(), config(), "--json").done())).isEqualTo(name(old));
  }

  @Tag("integration")
  @Test
  void restoredLogSupersedesAncestorAndItsRevocationsApplyToBoth() throws Exception {
    String append = "append --source=s --type=T";
    JsonNode first = backUpAfter(append, append, append, append, append).done();
    cli.run("restore", target(), config(), "--until-position=1", "--json").done();
    String client = ClientKeyPair.generate().publicKey().clientId();
    Cli.Result second = backUpAfter("token revoke --client=" + client);
    assertThat(second.err()).doesNotContain("another");
    assertThat(second.done().get("head").asLong()).isLessThan(first.get("head").asLong());

    JsonNode newest = cli.run("restore", target(), config(), "--json").done();
    assertThat(name(newest)).isEqualTo(name(second.done()));
    assertThat(newest.get("revokedAgain").asInt()).isZero();
    cluster.wipe("n1");

    assertThat(restore(first).done().get("revokedAgain").asInt()).isOne();
    backUpAfter().done();
    String delete = "--log=" + second.done().get("logIdentity").asString();
    cli.run("backup", "delete", target(), delete, "--json").done();
    assertThat(restore(first).done().get("revokedAgain").asInt()).as("and only once").isOne();
  }
}
