package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.VarveClient;
import io.varve.faults.History.Operation;
import io.varve.proto.v1.Appended;
import io.varve.testing.Eventually;
import io.varve.testing.processes.AdminPort;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.NodeConnection;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A killed node with a large log must restart quickly, and still deduplicate earlier appends. */
@Tag("faults")
class RestartTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final Duration READY_WITHIN = Duration.ofSeconds(5);
  private static final Duration PROBE = Duration.ofSeconds(1);
  private static final long STORED = TestScale.of(100_000, 1_000_000);
  private static final int MARKED = 20;

  @RegisterExtension private final Clusters clusters = new Clusters();

  private final History history = new History();

  @Test
  void killedNodesBecomeReadyAndStillDeduplicateRetries() throws Exception {
    ProcessCluster cluster =
        clusters.create(Options.untuned("-Xmx512m", "-XX:+UseParallelGC")).start();
    try (VarveClient client = DeviceLoad.client(cluster);
        Caller caller = Caller.of(cluster, history)) {
      DeviceLoad load = new DeviceLoad(client);
      List<Operation> marked = new ArrayList<>();
      for (int i = 0; i < MARKED; i++) {
        load.fill(STORED / MARKED, 50);
        long known = cluster.connection(cluster.node(1)).head(LIMIT);
        marked.add(history.begin(Caller.append("marked-" + i, "marked-" + i % 3, known, 100)));
        committed(caller.settle(marked.get(i), LIMIT));
      }
      Leader leader = cluster.awaitLeader(LIMIT);
      NodeProcess follower = cluster.others(leader.node()).get(0);
      long head = cluster.awaitEqualHeads();
      assertThat(head).isEqualTo(load.acknowledgedEvents() + MARKED);

      restart(cluster, List.of(follower), "a follower", head);
      retry(caller, marked, follower);
      restart(cluster, List.of(leader.node()), "the leader", head);
      retry(caller, marked, leader.node());
      // After this, the leader has only the state that it recovered from disk.
      restart(cluster, cluster.nodes(), "all three", head);
      cluster.nodes().forEach(node -> retry(caller, marked, node));
      assertThat(cluster.awaitEqualHeads()).as("no retry appended anything").isEqualTo(head);
    }
  }

  private static void restart(
      ProcessCluster cluster, List<NodeProcess> nodes, String who, long head) {
    nodes.forEach(NodeProcess::kill);
    long began = System.nanoTime();
    nodes.forEach(NodeProcess::start);
    Eventually.holds(
        who + " to be ready",
        LIMIT,
        () -> nodes.stream().allMatch(node -> AdminPort.ready(node, PROBE)),
        cluster::summary);
    Duration took = Duration.ofNanos(System.nanoTime() - began);
    System.out.printf(
        "%,d events: %s killed and ready again %d ms after the start%n",
        head, who, took.toMillis());
    if (TestScale.isLong() && nodes.size() == 1) {
      assertThat(took).as("%s is ready again", who).isLessThan(READY_WITHIN);
    }
  }

  /** Sends everything again to a node that has just become ready. */
  private static void retry(Caller caller, List<Operation> marked, NodeProcess node) {
    try (NodeConnection connection = new NodeConnection(node.clientPort())) {
      for (Operation operation : marked) {
        Appended original = original(operation);
        Appended again = committed(caller.send(operation, connection, LIMIT));
        assertThat(again)
            .as("the answer to %s, sent again to %s", operation, node)
            .isEqualTo(original.toBuilder().setReplayed(true).build());
      }
    }
  }

  private static Appended original(Operation operation) {
    return operation.answers().stream()
        .map(History.Answer::attempt)
        .filter(Attempt.Committed.class::isInstance)
        .map(RestartTest::committed)
        .filter(appended -> !appended.getReplayed())
        .findFirst()
        .orElseThrow(() -> new AssertionError(operation + " has no original answer"));
  }

  private static Appended committed(Attempt attempt) {
    assertThat(attempt).isInstanceOf(Attempt.Committed.class);
    return ((Attempt.Committed) attempt).appended();
  }
}
