package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.faults.History.Operation;
import io.varve.proto.v1.RecordedEvent;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.NodeConnection;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Pauses a majority with appends in flight until Ratis's retry cache expires, then resumes it and
 * retries everything. Deduplication that relied on that cache would commit duplicates.
 */
@Tag("faults")
class PausedQuorumTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final int IN_FLIGHT = 300;

  /** Short runs shorten the retry cache's expiry; long runs outlast the default. */
  private static final Options OPTIONS =
      TestScale.isLong()
          ? Options.plain()
          : Options.plain().with(NodeYaml.RETRY_CACHE_OF_TWO_SECONDS);

  private static final Duration PAUSE = Duration.ofSeconds(TestScale.of(6, 90));

  @RegisterExtension private final Clusters clusters = new Clusters();

  private final History history = new History();

  private enum Paused {
    BOTH_FOLLOWERS,
    LEADER_AND_A_FOLLOWER
  }

  @Test
  void retriesCommitOnceAfterRetryCacheExpires() throws Exception {
    ProcessCluster cluster = clusters.create(OPTIONS).start();
    for (Paused paused : Paused.values()) {
      pauseAndSendAgain(cluster, paused);
    }
  }

  private void pauseAndSendAgain(ProcessCluster cluster, Paused paused) throws Exception {
    int earlier = history.operations().size();
    Leader leader = cluster.awaitLeader(LIMIT);
    List<NodeProcess> followers = cluster.others(leader.node());
    List<NodeProcess> toPause =
        paused == Paused.BOTH_FOLLOWERS ? followers : List.of(leader.node(), followers.get(0));
    NodeProcess left = cluster.others(toPause.toArray(NodeProcess[]::new)).get(0);
    List<Operation> operations = new ArrayList<>();

    // Appends are acknowledged before the pause, in flight when it begins (at the leader and at the
    // unpaused node), or sent during it.
    assertThat(
            Burst.exchange(
                history,
                cluster.connection(leader.node()),
                paused + "-answered",
                IN_FLIGHT,
                40,
                LIMIT))
        .allMatch(Attempt.Committed.class::isInstance);
    history.operations().stream().skip(earlier).forEach(operations::add);
    List<Burst> bursts = new ArrayList<>();
    try (NodeConnection toLeader = new NodeConnection(leader.node().clientPort());
        NodeConnection toLeft = new NodeConnection(left.clientPort())) {
      toLeader.head(LIMIT);
      toLeft.head(LIMIT);
      bursts.add(
          Burst.send(
              history, toLeader, paused + "-at-the-leader", IN_FLIGHT, 0, PAUSE.plus(LIMIT)));
      bursts.add(
          Burst.send(history, toLeft, paused + "-at-the-left", IN_FLIGHT, 0, PAUSE.plus(LIMIT)));
      toPause.forEach(NodeProcess::pause);
      bursts.add(
          Burst.send(history, toLeft, paused + "-in-the-pause", IN_FLIGHT, 0, PAUSE.plus(LIMIT)));
      long unanswered = bursts.stream().mapToLong(Burst::unanswered).sum();
      assertThat(unanswered).as("appends in flight when the majority is paused").isPositive();
      long head = settledHead(cluster, left);
      Eventually.throughout(
          toPause + " to be paused, and nothing acknowledged",
          PAUSE,
          () ->
              toPause.stream().allMatch(node -> node.state().equals(Optional.of('T')))
                  && cluster.self(left).map(self -> self.getHead() == head).orElse(true),
          cluster::summary);
      // Retry after the cache has expired, so that the Raft log may get each append twice.
      bursts.add(Burst.again(toLeft, operations.subList(0, IN_FLIGHT), PAUSE.plus(LIMIT)));
      bursts.add(Burst.again(toLeft, bursts.get(0).operations(), PAUSE.plus(LIMIT)));
      bursts.add(Burst.again(toLeft, bursts.get(1).operations(), PAUSE.plus(LIMIT)));
      toPause.forEach(NodeProcess::resume);
      bursts.subList(0, 3).forEach(burst -> operations.addAll(burst.operations()));

      // Retry at once, while the earlier attempts may still be in flight.
      resendAll(cluster, operations);
      int answered = 0;
      for (Burst burst : bursts) {
        answered +=
            (int) burst.outcomes().stream().filter(Attempt.Committed.class::isInstance).count();
      }
      cluster.awaitReady();
      resendAll(cluster, operations);
      System.out.printf(
          "%s paused for %s, %d appends in flight, %d of %d sendings answered after all%n",
          toPause, PAUSE, unanswered, answered, bursts.size() * IN_FLIGHT);
    }
    cluster.awaitEqualHeads();
    for (NodeProcess node : cluster.nodes()) {
      List<RecordedEvent> log = cluster.connection(node).log(LIMIT);
      assertThat(log).as("each landed once").hasSize(earlier + operations.size());
      assertThat(HistoryChecker.check(history, log)).as("as %s reads it", node).isEmpty();
    }
  }

  /** Returns the head once two consecutive polls agree. */
  private static long settledHead(ProcessCluster cluster, NodeProcess node) {
    long[] seen = {-1};
    Eventually.holds(
        node + " to have what is on its way",
        LIMIT,
        () -> {
          long before = seen[0];
          cluster.self(node).ifPresent(self -> seen[0] = self.getHead());
          return seen[0] >= 0 && seen[0] == before;
        });
    return seen[0];
  }

  private void resendAll(ProcessCluster cluster, List<Operation> operations) throws Exception {
    try (Caller caller = Caller.of(cluster, history)) {
      List<Callable<Attempt>> retries = new ArrayList<>();
      for (Operation operation : operations) {
        retries.add(() -> caller.settle(operation, LIMIT));
      }
      assertThat(Parallel.all(128, retries)).allMatch(Attempt.Committed.class::isInstance);
    }
  }
}
