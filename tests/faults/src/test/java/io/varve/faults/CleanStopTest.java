package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.RecordedEvent;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeProcess.Termination;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Stops nodes gracefully and restarts them. */
@Tag("faults")
class CleanStopTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final Duration STOP_LIMIT = Duration.ofSeconds(10);
  private static final int APPENDS = 500;

  @RegisterExtension private final Clusters clusters = new Clusters();

  private final History history = new History();

  @Test
  void gracefulRestartPreservesDataAndIdentity() throws Exception {
    ProcessCluster cluster = clusters.create(Options.plain()).start();
    DescribeResponse before = cluster.describe(cluster.node(1)).orElseThrow();
    assertThat(
            Burst.exchange(
                history, cluster.connection(cluster.node(1)), "first", APPENDS, 100, LIMIT))
        .allMatch(Attempt.Committed.class::isInstance);
    cluster.awaitEqualHeads();
    for (NodeProcess node : cluster.nodes()) {
      Termination termination = node.stop(STOP_LIMIT);
      System.out.printf(
          "%s exited with %d after %d ms%n",
          node, termination.exitCode(), termination.took().toMillis());
    }
    DiskAudit.assertEqualChains(cluster, APPENDS);

    cluster.start();
    DescribeResponse after = cluster.describe(cluster.node(1)).orElseThrow();
    assertThat(after.getClusterId()).isEqualTo(before.getClusterId());
    assertThat(after.getLogIdentity()).isEqualTo(before.getLogIdentity());
    assertThat(
            Burst.exchange(
                history, cluster.connection(cluster.node(2)), "second", APPENDS, 100, LIMIT))
        .allMatch(Attempt.Committed.class::isInstance);
    for (NodeProcess node : cluster.nodes()) {
      List<RecordedEvent> log = cluster.connection(node).log(LIMIT);
      assertThat(log).hasSize(2 * APPENDS);
      assertThat(HistoryChecker.check(history, log)).as("as %s reads it", node).isEmpty();
    }
  }

  @Test
  void rollingRestartUnderLoadLosesNoAppends() throws Exception {
    ProcessCluster cluster = clusters.create(Options.plain()).start();
    try (Caller caller = Caller.of(cluster, history);
        Load load =
            new Load(
                caller, 8, 200, new java.util.SplittableRandom(TestScale.seed("clean stop")))) {
      for (NodeProcess node : cluster.nodes()) {
        load.awaitMore(200, LIMIT);
        node.stop(STOP_LIMIT);
        load.awaitMore(50, LIMIT);
        node.start();
        cluster.awaitReady();
      }
      load.stop();
    }
    cluster.awaitEqualHeads();
    for (NodeProcess node : cluster.nodes()) {
      List<RecordedEvent> log = cluster.connection(node).log(LIMIT);
      assertThat(HistoryChecker.check(history, log)).as("as %s reads it", node).isEmpty();
    }
  }
}
