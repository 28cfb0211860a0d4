package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.AppendOutcome;
import io.varve.testing.Elections;
import io.varve.testing.nodes.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests basic replication, failover and full restarts. */
@Timeout(180)
@Elections
@Tag("integration")
class ReplicationTest extends WithOwnCluster {

  @Test
  void appendsReplicateToEveryNode() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK).start().awaitReady();

    AppendOutcome.Appended first = cluster.append("orders/1", 100);
    AppendOutcome.Appended second = cluster.append("orders/1", 100);

    assertThat(first.firstPosition()).isEqualTo(1);
    assertThat(second.firstPosition()).isEqualTo(2);
    for (String id : cluster.ids()) {
      cluster.awaitHead(id, 2);
      assertThat(cluster.node(id).reader().version("orders/1")).isEqualTo(2);
      assertThat(cluster.node(id).reader().logIdentity())
          .isEqualTo(cluster.node("n1").reader().logIdentity())
          .hasSize(16);
    }
  }

  @Test
  void newLeaderContinuesLogAfterFailover() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK).start().awaitReady();
    cluster.append("s", 10);
    String old = cluster.awaitLeader();

    cluster.stop(old);
    long started = System.nanoTime();
    String next = cluster.awaitLeader();
    AppendOutcome.Appended appended = cluster.append("s", 10);
    System.out.printf(
        "a new leader appends after %d ms%n", (System.nanoTime() - started) / 1_000_000);

    assertThat(next).isNotEqualTo(old);
    assertThat(appended.firstPosition()).isEqualTo(2);
    cluster.start(old);
    cluster.awaitHead(old, 2);
  }

  @Test
  void dataSurvivesFullClusterRestart() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK).start().awaitReady();
    for (int i = 0; i < 20; i++) {
      cluster.append("s" + i % 3, 50);
    }
    var identity = cluster.node("n1").reader().logIdentity();
    cluster.ids().forEach(cluster::stop);

    cluster.start().awaitReady();

    for (String id : cluster.ids()) {
      cluster.awaitHead(id, 20);
      assertThat(cluster.node(id).reader().logIdentity()).isEqualTo(identity);
    }
    assertThat(cluster.append("s0", 50).firstPosition()).isEqualTo(21);
  }
}
