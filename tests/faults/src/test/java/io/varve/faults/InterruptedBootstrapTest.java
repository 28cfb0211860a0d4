package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Member;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Options;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Sends SIGTERM or SIGKILL to nodes at random points before, during and after bootstrap. They must
 * restart without intervention, and form a single cluster.
 */
@Tag("faults")
class InterruptedBootstrapTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;

  /**
   * The Kubernetes grace period in {@code k8s/}. A node finishes starting its Raft server before it
   * stops, which takes ten seconds on a busy machine.
   */
  private static final Duration STOP_LIMIT = Duration.ofSeconds(60);

  private static final int CLUSTERS = TestScale.of(3, 30);
  private static final int STOPS = 5;

  private static final int MAX_START_DELAY_MILLIS = 1_000;

  /** Roughly the number of lines that a node logs until bootstrap completes. */
  private static final int MAX_LINES = 200;

  /** Roughly the time until a starting node waits for its peers. */
  private static final int MAX_WAIT_MILLIS = 6_000;

  /** The bootstrap phase, as observed from outside. */
  private enum Progress {
    /** No node belongs to a cluster. */
    BEFORE,
    /** A node belongs to a cluster, but none has logged that bootstrap is complete. */
    DURING,
    AFTER
  }

  @RegisterExtension private final Clusters clusters = new Clusters();

  private final SplittableRandom random = new SplittableRandom(TestScale.seed("stopped founding"));
  private final Map<Progress, Integer> stops = new EnumMap<>(Progress.class);
  private int kills;

  @Test
  void interruptedBootstrapStillFormsOneCluster() throws Exception {
    for (int i = 0; i < CLUSTERS; i++) {
      ProcessCluster cluster = clusters.create(Options.plain());
      stopAndStart(cluster);
      cluster.awaitReady();
      assertOneCluster(cluster);
      History history = new History();
      try (Caller caller = Caller.of(cluster, history)) {
        assertThat(caller.settle(Caller.append("first", "source", 0, 40), LIMIT))
            .isInstanceOf(Attempt.Committed.class);
      }
      assertThat(FinalChecks.assertNothingLost(cluster, history)).isEqualTo(1);
    }
    System.out.printf(
        "%d clusters founded; stops before, during and after: %s, %d of them by SIGKILL%n",
        CLUSTERS, stops, kills);
    assertThat(stops.keySet()).containsAnyOf(Progress.BEFORE, Progress.DURING);
  }

  /** Starts the nodes in random order, and stops and starts them again; all run in the end. */
  private void stopAndStart(ProcessCluster cluster) {
    List<NodeProcess> down = new ArrayList<>(cluster.nodes());
    List<NodeProcess> up = new ArrayList<>();
    for (int stopped = 0; stopped < STOPS || !down.isEmpty(); ) {
      // Prefer starting nodes, because bootstrap needs all three.
      if (stopped == STOPS || up.isEmpty() || (!down.isEmpty() && random.nextInt(4) > 0)) {
        NodeProcess node = down.remove(random.nextInt(down.size()));
        LockSupport.parkNanos(
            TimeUnit.MILLISECONDS.toNanos(random.nextInt(MAX_START_DELAY_MILLIS)));
        node.start();
        up.add(node);
      } else {
        NodeProcess node = up.remove(random.nextInt(up.size()));
        awaitRandomMoment(node, down.isEmpty());
        stop(cluster, node);
        down.add(node);
        stopped++;
      }
    }
  }

  /**
   * Waits until the node has logged a random number of lines since its start, or is ready. A random
   * delay would rarely hit the bootstrap steps, which are short compared with startup.
   */
  private void awaitRandomMoment(NodeProcess node, boolean allUp) {
    // Favour small counts, because the first steps log little.
    int lines = random.nextInt(1 + random.nextInt(MAX_LINES));
    // A node logs nothing while it waits for its peers, so that case needs a timeout.
    long wait =
        allUp ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(random.nextInt(MAX_WAIT_MILLIS));
    long began = System.nanoTime();
    Eventually.holds(
        node + " to log " + lines + " lines",
        LIMIT,
        () ->
            node.logSinceStart().size() >= lines
                || node.logContainsSinceStart("ready node=")
                || System.nanoTime() - began >= wait,
        () -> node.logTail(80));
  }

  private void stop(ProcessCluster cluster, NodeProcess node) {
    stops.merge(progress(cluster), 1, Integer::sum);
    if (random.nextBoolean()) {
      node.kill();
      kills++;
    } else {
      node.stop(STOP_LIMIT);
    }
  }

  private static Progress progress(ProcessCluster cluster) {
    if (cluster.nodes().stream()
        .anyMatch(node -> node.starts() > 0 && node.logContains("the log is founded"))) {
      return Progress.AFTER;
    }
    return cluster.nodes().stream()
            .anyMatch(node -> Files.exists(node.dataDirectory().resolve("identity")))
        ? Progress.DURING
        : Progress.BEFORE;
  }

  private static void assertOneCluster(ProcessCluster cluster) {
    List<DescribeResponse> views =
        cluster.nodes().stream()
            .map(node -> Eventually.value(node + " to answer", LIMIT, () -> cluster.describe(node)))
            .toList();
    assertThat(views.stream().map(DescribeResponse::getClusterId).distinct()).hasSize(1);
    assertThat(views.stream().map(DescribeResponse::getLogIdentity).distinct())
        .hasSize(1)
        .doesNotContain(ByteString.EMPTY);
    assertThat(views)
        .allSatisfy(view ->
            assertThat(view.getMembersList())
                .extracting(Member::getId)
                .containsExactly("n1", "n2", "n3"));
  }
}
