package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Only a leader whose port refuses connections is replaced before the election timeout. */
@Tag("faults")
class EarlyElectionTest {
  private static final String EARLY = "standing for election at once";

  @RegisterExtension private final Clusters clusters = new Clusters();

  @Test
  void killedLeaderTriggersEarlyElectionButPausedLeaderDoesNot() {
    ProcessCluster cluster = clusters.create(Options.plain().with(NodeYaml.SLOW_ELECTIONS)).start();
    Leader paused = cluster.awaitLeader(TestScale.TIMEOUT);
    paused.node().pause();
    cluster.awaitLeaderAfter(paused, TestScale.TIMEOUT);
    paused.node().resume();
    cluster.awaitReady();
    cluster.awaitEqualHeads();
    assertThat(cluster.nodes()).noneMatch(node -> node.logContains(EARLY));

    Leader killed = cluster.awaitLeader(TestScale.TIMEOUT);
    killed.node().kill();

    Leader next = cluster.awaitLeaderAfter(killed, TestScale.TIMEOUT);
    assertThat(next.node().logContains(EARLY)).isTrue();
  }
}
