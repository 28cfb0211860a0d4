package io.varve.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests how the {@code cluster} commands report a throttled snapshot transfer (refill). */
@Timeout(180)
@Tag("integration")
class RefillProgressTest {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  @Tag("extended")
  @Test
  void transferLeaderReportsWaitingForSnapshotTransfer() {
    try (TestCluster cluster =
        TestCluster.whole(directory, 3, config -> config.raftBuilder().refillBytesPerSecond(MIB))) {
      cluster.start().awaitReady();
      cluster.appendBytes(40 * MIB, 4_096);
      String leader = cluster.awaitLeader();
      String wiped = cluster.othersThan(leader).get(0);
      Cli cli = new Cli().with("VARVE_TARGET", cluster.address(leader));
      cluster.stop(wiped);
      cluster.wipe(wiped);
      cluster.start(wiped);
      Eventually.holds(() -> cli.run("cluster", "describe").out().contains("is being refilled"));

      // The membership change can hold up a transfer request for 5 s before it is refused.
      Eventually.value(
          () ->
              cli.run("cluster", "transfer-leader", follower(cluster, wiped), "--deadline=7").err(),
          error -> error.contains("membership change; a snapshot is being sent to " + wiped));
      String next = follower(cluster, wiped);
      Cli.Result waited = cli.run("cluster", "transfer-leader", next, "--deadline=120");

      assertThat(waited.err()).contains("waiting while " + wiped + " is being refilled");
      assertThat(waited.out()).contains(next + " leads");
    }
  }

  /** Leadership may have moved, and a transfer to the current leader succeeds at once. */
  private static String follower(TestCluster cluster, String except) {
    return cluster.othersThan(cluster.awaitLeader()).stream()
        .filter(id -> !id.equals(except))
        .findAny()
        .orElseThrow();
  }

  @Test
  void describeShowsSnapshotTransferProgress() {
    try (TestCluster cluster =
        TestCluster.whole(
            directory,
            3,
            config -> config.raftBuilder().snapshotLogBytes(MIB).refillBytesPerSecond(2 * MIB))) {
      cluster.start().awaitReady();
      String leader = cluster.awaitLeader();
      String wiped = cluster.othersThan(leader).get(0);
      long head = cluster.appendBytes(10 * MIB, 4_096);
      cluster.stop(wiped);
      cluster.wipe(wiped);
      Cli cli =
          new Cli()
              .with(
                  "VARVE_TARGET",
                  cluster.othersThan(leader).stream()
                      .map(cluster::address)
                      .findFirst()
                      .orElseThrow());

      cluster.start(wiped);

      JsonNode underWay =
          Eventually.value(
              () -> cli.run("cluster", "describe", "--json").done(),
              described -> described.findPath("refillSentBytes").asLong() > 0);
      assertThat(underWay.findParent("refillBytes").get("id").asString()).isEqualTo(wiped);
      assertThat(underWay.findPath("refillBytes").asLong()).isGreaterThan(MIB);
      assertThat(underWay.findValues("silentSeconds")).hasSize(2);
      cluster.awaitHead(wiped, head);
      Eventually.holds(() -> !cli.run("cluster", "describe").out().contains("is being refilled"));
    }
  }
}
