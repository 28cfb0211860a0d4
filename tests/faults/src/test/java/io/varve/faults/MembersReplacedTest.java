package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ClusterDescription;
import io.varve.client.VarveClient;
import io.varve.node.NodeConfig;
import io.varve.node.api.ApiOptions;
import io.varve.node.config.RaftTuning;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Grows a cluster from three nodes to five, shrinks it to the newest three, and replaces nodes
 * until no original one is left. The client is configured with only the original addresses.
 */
@Tag("faults")
class MembersReplacedTest {
  private static final int ROUNDS = TestScale.of(1, 10);

  /** Short runs replace only the last original node; long runs replace all three nodes. */
  private static final int REPLACED = TestScale.of(1, 3);

  /** The number of appends between membership changes. */
  private static final int APPENDS = TestScale.of(50, 500);

  @TempDir Path directory;

  private TestCluster cluster;

  @BeforeEach
  void bootstrap() {
    cluster = TestCluster.whole(directory, 3, MembersReplacedTest::untuned).start().awaitReady();
  }

  /** Uses the production timeouts, which determine call latency during a change. */
  private static void untuned(NodeConfig.Builder config) {
    config.raft(RaftTuning.defaults()).api(ApiOptions.defaults());
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** Starts a new node that knows one member, and waits until it votes. */
  private void join() {
    String id = "node-" + (cluster.ids().size() + 1);
    cluster.addJoining(id, cluster.running().get(0));
    cluster.start(id);
    cluster.awaitReady();
  }

  /** Removes the oldest member, and stops it. */
  private void removeOldest(VarveClient client) {
    String id = cluster.running().get(0);
    client.admin().expecting(cluster.running()).removeMember(id);
    cluster.stop(id);
  }

  @Test
  void replacingAllMembersCausesNoFailedOrSlowCalls() throws Exception {
    try (VarveClient client = VarveClient.builder().targets(cluster.targets()).build();
        SteadyCallers callers = new SteadyCallers(client)) {
      callers.awaitMore(APPENDS);
      for (int round = 0; round < ROUNDS; round++) {
        join();
        join();
        callers.awaitMore(APPENDS);
        removeOldest(client);
        removeOldest(client);
        callers.awaitMore(APPENDS);
        for (int machine = 0; machine < REPLACED; machine++) {
          join();
          removeOldest(client);
          callers.awaitMore(APPENDS);
        }
      }
      callers.assertUndisturbed();
      assertThat(cluster.halts()).isEmpty();
      assertThat(ids(client))
          .containsExactlyInAnyOrderElementsOf(cluster.running())
          .doesNotContain("node-1", "node-2", "node-3");
    }
  }

  private static Set<String> ids(VarveClient client) {
    return client.describe().members().stream()
        .map(ClusterDescription.Member::id)
        .collect(Collectors.toSet());
  }
}
