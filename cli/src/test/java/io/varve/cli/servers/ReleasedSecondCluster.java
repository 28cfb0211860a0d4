package io.varve.cli.servers;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Checks the second cluster of a released data set: a voter, a standby, and two logs that moved
 * there from the first cluster.
 *
 * <p>Adding the standby has stored the members' addresses, which cannot change. These nodes
 * therefore use the release's ports, and a file lock makes concurrent builds take turns.
 */
final class ReleasedSecondCluster {
  private static final Path PORTS_LOCK =
      Path.of(System.getProperty("java.io.tmpdir"), "varve-released-ports.lock");
  private static final String FINISHED = "move-finished";
  private static final String UNFINISHED = "move-unfinished";

  private ReleasedSecondCluster() {}

  static void assertMovedAway(Cli first) {
    for (String log : List.of(FINISHED, UNFINISHED)) {
      assertThat(append(first, log).err()).as(log).contains("has moved to the cluster");
    }
  }

  static void assertContinues(Path set, Path directory, Cli first) throws IOException {
    try (FileChannel ports = FileChannel.open(PORTS_LOCK, CREATE, WRITE)) {
      ports.lock();
      List<Cli.Running> nodes =
          Stream.of("node-4", "node-5").map(id -> start(directory, id)).toList();
      try {
        List<String> addresses = nodes.stream().map(ReleasedSecondCluster::awaitAddress).toList();
        Cli second = new Cli().with("VARVE_TARGET", addresses.get(0));
        assertMovedAway(first);
        assertArrived(set, second);
        assertStandbyFollows(second, addresses.get(1));
        assertMovesContinue(first, second, directory.resolve("backup"));
      } finally {
        nodes.forEach(Cli.Running::stop);
        nodes.forEach(node -> node.result().join());
      }
    }
  }

  private static void assertArrived(Path set, Cli second) throws IOException {
    for (String log : List.of(FINISHED, UNFINISHED)) {
      assertThat(second.run("export", "--log", log).out())
          .isEqualTo(Files.readString(set.resolve(log + ".jsonl")));
      assertThat(
              second
                  .run("group", "consume", "readers", "--log", log, "--until-idle", "--", "cat")
                  .json())
          .extracting(event -> event.get("type").asString())
          .containsExactly("Unread");
      assertThat(append(second, log).done().get("firstPosition").asInt()).isEqualTo(3);
    }
  }

  private static void assertStandbyFollows(Cli second, String standby) {
    assertThat(second.run("cluster", "describe").out()).contains("standby: node-5");
    Eventually.value(
        () -> new Cli().run("head", "--local", "--json", "--log", UNFINISHED, "--target", standby),
        result -> result.done().get("head").asInt() == 3);
    assertThat(second.run("verify", "--log", UNFINISHED).out()).contains("all 2 nodes");
  }

  /** Finishes the open move, and moves the other log back. */
  private static void assertMovesContinue(Cli first, Cli second, Path backup) {
    second.run("backup", backup.toString(), "--json").done();
    assertThat(move(UNFINISHED, first, second, "--finish")).isEqualTo("finished");
    assertThat(move(FINISHED, second, first, "--yes")).isEqualTo("moved");
    assertThat(append(first, FINISHED).done().get("firstPosition").asInt()).isEqualTo(4);
  }

  private static String move(String log, Cli from, Cli to, String action) {
    JsonNode result =
        from.run("log", "move", log, "--to", to.variable("VARVE_TARGET"), action, "--json").done();
    return result.get("outcome").asString();
  }

  private static Cli.Result append(Cli cli, String log) {
    return cli.run("append", "--log", log, "--source=a", "--type=New", "--json");
  }

  private static Cli.Running start(Path directory, String id) {
    return new Cli()
        .steady()
        .with("VARVE_DATA_DIRECTORY", directory.resolve(id).toString())
        .start("node", "--config", directory.resolve(id + ".yaml").toString());
  }

  private static String awaitAddress(Cli.Running node) {
    Eventually.holds(node::err, () -> node.out().endsWith("\n"));
    return node.out().replaceAll("(?s).*grpc=(\\S+).*", "$1");
  }
}
