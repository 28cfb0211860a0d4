package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests the two backup methods of {@code docs/reliability.md}, and what each preserves. */
@Tag("integration")
class BackupTest {

  /** The event fields that an import does not preserve. */
  private static final List<String> ORIGIN_FIELDS = List.of("clientId", "bufferId", "clientSeq");

  @TempDir Path directory;

  @Test
  void exportAndImportReproduceEventsUnderNewLogIdentity() throws Exception {
    String file = directory.resolve("backup.jsonl").toString();
    String identity;
    List<JsonNode> before;
    try (TestCluster cluster = start("first")) {
      Cli cli = client(cluster);
      append(cli, "account-1", "none");
      append(cli, "account-2", "none");
      assertThat(cli.run("export", "--append", file).exit()).isZero();
      append(cli, "account-1", "1");
      assertThat(cli.run("export", "--append", file).exit()).isZero();
      identity = identity(cli);
      before = log(cli);
    }
    assertThat(before).hasSize(3);

    try (TestCluster cluster = start("second")) {
      Cli cli = client(cluster);
      assertThat(cli.run("import", "--keep-recorded", "--as", "backup", file).exit()).isZero();

      assertThat(log(cli)).isEqualTo(before);
      assertThat(identity(cli)).isNotEqualTo(identity);
      append(cli, "account-1", "2");
      assertThat(cli.run("import", "--as", "backup", "--json", file).onlyJson().get("events"))
          .hasToString("0");
    }
  }

  @Test
  void copyOfAllDataDirectoriesRestoresEventsAndLogIdentity() throws Exception {
    Path data = directory.resolve("data");
    try (TestCluster cluster = TestCluster.whole(data, 3).start().awaitReady()) {
      Cli cli = client(cluster);
      append(cli, "account-1", "none");
      String identity = identity(cli);
      cluster.stop();
      copy(data, directory.resolve("copy"));
      cluster.start().awaitReady();
      append(cli, "account-1", "1");
      cluster.stop();

      FileTrees.delete(data);
      copy(directory.resolve("copy"), data);
      cluster.start().awaitReady();

      assertThat(log(cli)).hasSize(1);
      assertThat(identity(cli)).isEqualTo(identity);
      append(cli, "account-1", "1");
    }
  }

  private TestCluster start(String name) {
    return TestCluster.whole(directory.resolve(name), 1).start().awaitReady();
  }

  private static Cli client(TestCluster cluster) {
    return new Cli().with("VARVE_TARGET", cluster.target());
  }

  private static void append(Cli cli, String source, String version) {
    Cli.Result result =
        cli.run(
            "append",
            "--source",
            source,
            "--type",
            "MoneyDeposited",
            "--tag",
            "branch:oslo",
            "--data",
            "{\"amount\": 100}",
            "--expected-version",
            version);
    assertThat(result.exit()).as(result.toString()).isZero();
  }

  private static List<JsonNode> log(Cli cli) {
    return cli.run("read", "--json").json().stream()
        .<JsonNode>map(event -> ((ObjectNode) event).remove(ORIGIN_FIELDS))
        .toList();
  }

  private static String identity(Cli cli) {
    return cli.run("head", "--json").onlyJson().get("logIdentity").asString();
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }
}
