package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.RaftTuning;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Member;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests activation of a format level that an older release does not support. */
@Timeout(120)
@Tag("integration")
class ActivationTest {

  private static final RaftTuning OLDER =
      TestCluster.STEADY.toBuilder()
          .store(TestCluster.STEADY.store().toBuilder().formatLevel(Capability.FIRST_LEVEL).build())
          .build();

  @TempDir private Path directory;

  /** Installs another release on a stopped node. */
  private static void install(TestCluster cluster, String id, RaftTuning release) {
    cluster.reconfigure(
        id,
        old ->
            new ClusterConfig(
                old.nodeId(), old.dataDirectory(), old.members(), old.founding(), release));
  }

  private static void upgrade(TestCluster cluster, String id) {
    cluster.stop(id);
    install(cluster, id, TestCluster.STEADY);
    cluster.start(id);
    cluster.awaitReady();
  }

  private static void assertRefused(TestCluster cluster, String... reasons) {
    assertThatThrownBy(() -> cluster.node(cluster.awaitLeader()).activate())
        .satisfies(refused ->
            assertThat(Status.fromThrowable(refused).getCode())
                .isEqualTo(Status.Code.FAILED_PRECONDITION))
        .hasMessageContainingAll(reasons);
  }

  @Test
  void newClusterStartsAtNewestFormatLevel() {
    try (TestCluster cluster = TestCluster.raftOnly(directory, 3, TestCluster.STEADY)) {
      cluster.start().awaitReady();
      DescribeResponse described = cluster.node("n1").describe();
      assertThat(described.getFormatLevel()).isEqualTo(Capability.NEWEST_LEVEL);
      assertThat(described.getMembersList())
          .extracting(Member::getFormatLevel)
          .containsOnly(Capability.NEWEST_LEVEL);
    }
  }

  @Test
  void activationRequiresAllMembersUpgradedAndBlocksDowngrade() {
    try (TestCluster cluster = TestCluster.raftOnly(directory, 3, OLDER)) {
      install(cluster, "n1", TestCluster.STEADY);
      cluster.start().awaitReady();
      assertThat(cluster.node("n1").describe().getFormatLevel()).isEqualTo(Capability.FIRST_LEVEL);
      upgrade(cluster, "n2");

      // Only the new release can activate the level.
      if (cluster.awaitLeader().equals("n3")) {
        cluster.node("n3").membership().transfer("n1", "");
      }
      assertRefused(cluster, "n3 runs an older release, which supports level 1");
      cluster.stop("n3");
      assertRefused(cluster, "n3 does not answer");

      install(cluster, "n3", TestCluster.STEADY);
      cluster.start("n3");
      cluster.awaitReady();
      for (int time = 1; time <= 2; time++) {
        assertThat(cluster.node(cluster.awaitLeader()).activate())
            .isEqualTo(Capability.NEWEST_LEVEL);
      }
      for (String id : cluster.ids()) {
        Eventually.holds(
            id + " to apply the activation",
            () -> cluster.node(id).reader().formatLevel() == Capability.NEWEST_LEVEL);
      }

      cluster.stop("n2");
      install(cluster, "n2", OLDER);
      assertThatThrownBy(() -> cluster.start("n2"))
          .hasMessage(
              "the store has format "
                  + Capability.NEWEST_LEVEL
                  + "; this version of Varve reads 1");
      // With an empty disk it would receive data that it cannot read.
      cluster.wipe("n2");
      cluster.start("n2");
      Eventually.holds(
          () -> "n2 to say why it stays out: " + cluster.node("n2").notReady(),
          () ->
              cluster
                  .node("n2")
                  .notReady()
                  .orElse("")
                  .contains(
                      "n2 runs a release that supports format level 1; this log has "
                          + Capability.NEWEST_LEVEL));
      assertThat(cluster.halts()).isEmpty();
    }
  }
}
