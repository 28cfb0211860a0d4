package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.faults.History.Operation;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Appended;
import io.varve.proto.v1.RecordedEvent;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.CuttingProxy;
import io.varve.testing.processes.NodeConnection;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Retries appends whose replies were lost, also after a failover and a full restart. */
@Tag("faults")
class LostRepliesTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final int LOST = 1_000;
  private static final int BATCH_SIZE = 100;
  private static final int SOURCES = 40;

  /** Many, so that retries share Raft entries and read indexes, which is most of their cost. */
  private static final int RETRIERS = 100;

  /** A lower bound on an append's wire size, so that nearly every round is interrupted. */
  private static final int MIN_APPEND_BYTES = 100;

  @RegisterExtension private final Clusters clusters = new Clusters();

  private final History history = new History();

  @Test
  void retriesAfterLostRepliesCommitOnceAndReturnOriginalResponse() throws Exception {
    ProcessCluster cluster = clusters.create(Options.plain().with(NodeYaml.SLOW_ELECTIONS)).start();
    int earlier = assertInterruptedAppendsCommitOnce(cluster);
    assertRetriesReturnOriginalResponse(cluster, earlier);
  }

  private void assertRetriesReturnOriginalResponse(ProcessCluster cluster, int earlier)
      throws Exception {
    Leader leader = cluster.awaitLeader(LIMIT);
    NodeProcess follower = cluster.others(leader.node()).get(0);
    NodeProcess elsewhere = cluster.others(leader.node(), follower).get(0);

    List<Operation> lost = new ArrayList<>();
    for (NodeProcess node : List.of(leader.node(), follower)) {
      CuttingProxy proxy = cluster.proxy(node);
      LostReplies replies =
          new LostReplies(proxy, history, () -> cluster.connection(elsewhere).head(LIMIT));
      lost.addAll(replies.lose("lost-at-" + node, LOST / 2, BATCH_SIZE, SOURCES));
      System.out.printf(
          "%d replies lost at %s: %d bytes swallowed, %d connections cut%n",
          LOST / 2, node, proxy.swallowedBytes(), proxy.cutConnections());
    }
    assertThat(lost)
        .hasSize(LOST)
        .allMatch(Operation::everUnknown)
        .noneMatch(Operation::acknowledged);
    Map<String, Appended> originals = originals(cluster.connection(elsewhere).log(LIMIT));
    assertThat(originals).as("each landed once").hasSize(earlier + LOST);

    try (Caller caller = Caller.of(cluster, history)) {
      retryAll(caller, lost, originals);
      lookUpAll(cluster.connection(follower), lost, originals);

      leader.node().kill();
      Leader successor = cluster.awaitLeaderAfter(leader, LIMIT);
      assertThat(successor.node()).isNotEqualTo(leader.node());
      retryAll(caller, lost, originals);
      leader.node().start();
      cluster.awaitReady();

      cluster.nodes().forEach(NodeProcess::kill);
      cluster.nodes().forEach(NodeProcess::start);
      cluster.awaitReady();
      retryAll(caller, lost, originals);
      for (NodeProcess node : cluster.nodes()) {
        lookUpAll(cluster.connection(node), lost, originals);
        List<RecordedEvent> log = cluster.connection(node).log(LIMIT);
        assertThat(log).as("nothing landed twice").hasSize(earlier + LOST);
        assertThat(HistoryChecker.check(history, log)).as("as %s reads it", node).isEmpty();
      }
    }
  }

  /**
   * Resets connections at a random byte, so that appends arrive fully, partly or not at all.
   *
   * @return the number of committed appends
   */
  private int assertInterruptedAppendsCommitOnce(ProcessCluster cluster) throws Exception {
    SplittableRandom random = new SplittableRandom(TestScale.seed("cut somewhere"));
    Leader leader = cluster.awaitLeader(LIMIT);
    CuttingProxy proxy = cluster.proxy(leader.node());
    int rounds = TestScale.of(20, 200);
    int perRound = 25;
    int unknown = 0;
    try (Caller caller = Caller.of(cluster, history)) {
      for (int round = 0; round < rounds; round++) {
        List<Operation> operations = new ArrayList<>();
        List<NodeConnection.Sent> sent = new ArrayList<>();
        List<Long> sentNanos = new ArrayList<>();
        try (NodeConnection connection = new NodeConnection(proxy.port())) {
          long known = connection.head(LIMIT);
          proxy.cutAfterRequestBytes(random.nextInt(perRound * MIN_APPEND_BYTES));
          for (int i = 0; i < perRound; i++) {
            Append append = Caller.append("cut-" + round + "-" + i, "cut-" + i, known, 20);
            operations.add(history.begin(append));
            sentNanos.add(System.nanoTime());
            sent.add(connection.send(append, LIMIT));
          }
          for (int i = 0; i < perRound; i++) {
            Attempt attempt = operations.get(i).answered(sentNanos.get(i), sent.get(i).outcome());
            unknown += attempt instanceof Attempt.Unknown ? 1 : 0;
          }
        } finally {
          proxy.forward();
        }
        // Retry twice concurrently, while the first attempt may still be in flight.
        List<Callable<Attempt>> retries = new ArrayList<>();
        for (Operation operation : operations) {
          retries.add(() -> caller.settle(operation, LIMIT));
          retries.add(() -> caller.send(operation, caller.node(random(operation)), LIMIT));
        }
        assertThat(Parallel.all(RETRIERS, retries)).allMatch(Attempt.Committed.class::isInstance);
      }
    }
    System.out.printf(
        "%d appends in %d rounds: %d cut connections, %d outcomes unknown at first%n",
        rounds * perRound, rounds, proxy.cutConnections(), unknown);
    assertThat(proxy.cutConnections()).isGreaterThan(rounds / 2);
    assertThat(unknown).isPositive();
    List<RecordedEvent> log = cluster.connection(leader.node()).log(LIMIT);
    assertThat(log).hasSize(rounds * perRound);
    assertThat(HistoryChecker.check(history, log)).isEmpty();
    return log.size();
  }

  private static int random(Operation operation) {
    return Math.floorMod(operation.append().getAppendId().getId().hashCode(), 3);
  }

  private void retryAll(Caller caller, List<Operation> lost, Map<String, Appended> originals)
      throws Exception {
    List<Callable<Attempt>> retries = new ArrayList<>();
    lost.forEach(operation -> retries.add(() -> caller.settle(operation, LIMIT)));
    List<Attempt> answers = Parallel.all(RETRIERS, retries);
    for (int i = 0; i < lost.size(); i++) {
      assertThat(answers.get(i))
          .as("the answer to %s", lost.get(i))
          .isEqualTo(new Attempt.Committed(original(originals, lost.get(i))));
    }
  }

  private static Appended original(Map<String, Appended> originals, Operation operation) {
    return Objects.requireNonNull(originals.get(operation.name()));
  }

  private static void lookUpAll(
      NodeConnection node, List<Operation> lost, Map<String, Appended> originals) throws Exception {
    List<Callable<Appended>> questions = new ArrayList<>();
    lost.forEach(operation ->
        questions.add(() -> node.getAppend(operation.append().getAppendId(), LIMIT).getAppended()));
    assertThat(Parallel.all(RETRIERS, questions))
        .isEqualTo(lost.stream().map(operation -> original(originals, operation)).toList());
  }

  /** Derives from the log the expected response to a retry of each single-event append. */
  private static Map<String, Appended> originals(List<RecordedEvent> log) {
    Map<String, Appended> originals = new HashMap<>();
    for (RecordedEvent event : log) {
      Appended.Builder original =
          Appended.newBuilder()
              .setFirstPosition(event.getPosition())
              .setLastPosition(event.getPosition())
              .setRecorded(event.getRecorded())
              .setReplayed(true);
      original.addVersionsBuilder().setSource(event.getSource()).setVersion(event.getVersion());
      originals.put(event.getId(), original.build());
    }
    return originals;
  }
}
