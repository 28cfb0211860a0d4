package io.varve.connect;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tasks while their logs are restored, move between clusters, or are unavailable. */
@Tag("integration")
class RestoresAndMovesTest {
  private static final String LOG = "tenant-a";

  private final Path directory;
  private final CliNodes first;
  private final CliNodes second;
  private RunningConnector connector;

  RestoresAndMovesTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    first = new CliNodes(Files.createDirectory(directory.resolve("first")), List.of("a1"));
    second = new CliNodes(Files.createDirectory(directory.resolve("second")), List.of("b1"));
    first.startAll();
    run(first, "log create " + LOG);
  }

  @AfterEach
  void stop() {
    connector.close();
    first.close();
    second.close();
  }

  private static Cli.Result run(CliNodes cluster, String command) {
    Cli.Result result = cluster.cli().run(command.split(" "));
    assertThat(result.exit()).as(result.toString()).isZero();
    return result;
  }

  private static void append(CliNodes cluster, String log, String type) {
    run(cluster, "append --source s --log " + log + " --type " + type);
  }

  private void start(String logs) {
    connector = new RunningConnector(first.addresses(), logs).start(1);
  }

  private void restartWithBothClusters() {
    connector.properties.put("varve.other.clusters", "b");
    connector.properties.put("varve.cluster.b.targets", second.addresses());
    connector.start(1);
  }

  private void move() {
    run(first, "log move " + LOG + " --yes --to " + second.addresses());
  }

  @ParameterizedTest
  @ValueSource(strings = {"varve.log=" + LOG, "varve.log.prefix=tenant-"})
  void restoreStopsTheTaskUntilItsOffsetIsAltered(String logs) {
    append(first, LOG, "Kept");
    run(first, "backup " + directory.resolve("backups"));
    append(first, LOG, "Lost");
    start(logs);
    connector.await(2);
    first.stop();
    first.loseDisk(0);
    run(first, "restore " + directory.resolve("backups") + " --config " + first.config(0));
    first.startAll();

    assertThat(connector.awaitFailure()).contains(LOG + " was restored", "Stop the connector");
    append(first, LOG, "New");
    assertThat(connector.start(1).awaitFailure()).contains(LOG + " was restored");

    JsonNode restore =
        run(first, "read --json --source _varve/restores --log " + LOG).json().get(0);
    connector.alterOffset(
        LOG,
        Map.of(
            "position",
            restore.at("/data/lastPosition").asLong(),
            "identity",
            run(first, "head --json --log " + LOG).onlyJson().get("logIdentity").asString()));
    connector.start(1).await(3);
    assertThat(connector.headers("ce_type")).containsExactly("Kept", "Lost", "New");
    assertThat(connector.headers("varve_version")).containsExactly("1", "2", "2");
    assertThat(connector.headers("varve_identity").stream().distinct()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"varve.log=" + LOG, "varve.log.prefix=tenant-"})
  void movedLogIsFollowedToAConfiguredCluster(String logs) {
    second.startAll();
    start(logs);
    restartWithBothClusters();
    append(first, LOG, "Before");
    connector.await(1);
    append(first, LOG, "During");

    move();
    append(second, LOG, "After");
    connector.await(3);
    append(second, LOG, "Restarted");
    connector.start(1).await(4);

    assertThat(connector.headers("ce_type"))
        .containsExactly("Before", "During", "After", "Restarted");
  }

  /** Copies the log's first event exactly, and appends another one to the copy. */
  private void restoreExactCopy() {
    run(first, "backup " + directory.resolve("backups"));
    run(
        first,
        "log restore " + directory.resolve("backups") + " --from tenant-a --as tenant-a-2 --exact");
    append(first, "tenant-a-2", "New");
  }

  @ParameterizedTest
  @CsvSource({"false, 1, Shared New", "true, 1, Shared New", "false, 0, Shared Shared New"})
  void exactCopyWaitsForTheOperatorsOffset(boolean dropsOriginal, long position, String types) {
    append(first, LOG, "Shared");
    start("varve.log.prefix=tenant-");
    connector.await(1);
    restoreExactCopy();
    if (dropsOriginal) {
      run(first, "log drop " + LOG + " --yes");
    }
    String identity =
        run(first, "head --json --log tenant-a-2").onlyJson().get("logIdentity").asString();

    assertThat(connector.awaitFailure())
        .contains(
            "tenant-a-2 is an exact copy of tenant-a",
            "{\"position\": 1, \"identity\": \"" + identity);
    assertThat(connector.start(1).awaitFailure()).contains("exact copy");

    connector.alterOffset("tenant-a-2", Map.of("position", position, "identity", identity));
    connector.start(1).await(types.split(" ", -1).length);
    assertThat(String.join(" ", connector.headers("ce_type"))).isEqualTo(types);
  }

  @Test
  void newConnectorCopiesAnExactCopyUnlessItAlsoSelectsTheOriginal() {
    append(first, LOG, "Shared");
    restoreExactCopy();
    start("varve.log.prefix=tenant-");
    assertThat(connector.awaitFailure()).contains("exact copy");
    connector.close();

    run(first, "log drop " + LOG + " --yes");
    start("varve.log.prefix=tenant-");

    connector.await(2);
    assertThat(connector.headers("ce_type")).containsExactly("Shared", "New");
  }

  @Test
  void moveToAnUnknownClusterStopsTheTask() {
    second.startAll();
    run(first, "log create tenant-b");
    append(first, LOG, "Before");
    start("varve.log.prefix=tenant-");
    connector.await(1);

    move();
    assertThat(connector.awaitFailure()).contains(LOG + " has moved", "varve.other.clusters");
    assertThat(connector.start(1).awaitFailure()).contains(LOG + " has moved");

    connector.alterOffset(LOG, null);
    connector.start(1);
    assertKeepsCopying();
  }

  @Test
  void logThatIsDroppedAfterItsMoveStopsNothing() {
    second.startAll();
    run(first, "log create tenant-b");
    append(first, LOG, "Before");
    start("varve.log.prefix=tenant-");
    connector.await(1);
    connector.close();
    move();
    run(second, "log drop " + LOG + " --yes");

    restartWithBothClusters();

    assertKeepsCopying();
  }

  /** Copies for long enough that the task has also looked at the moved log. */
  private void assertKeepsCopying() {
    for (int count = 2; count <= 20; count++) {
      append(first, "tenant-b", "Other");
      assertThat(connector.await(count)).hasSize(count);
    }
  }

  @Test
  void unavailableClusterDelaysOnlyItsOwnLogs() {
    second.startAll();
    run(second, "log create tenant-b");
    append(first, LOG, "Waited");
    append(second, "tenant-b", "Available");
    first.stop();
    start("varve.log.prefix=tenant-");
    restartWithBothClusters();

    connector.await(1);
    first.startAll();
    connector.await(2);

    assertThat(connector.headers("ce_type")).containsExactly("Available", "Waited");
  }
}
