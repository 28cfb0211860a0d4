package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordedEvent;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Increments one counter with optimistic concurrency while leaders are killed. */
@Tag("faults")
class CounterUnderLeaderKillsTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final int WRITERS = 64;

  /** Each increment costs about 50 conflicts. */
  private static final int MIN_PER_WRITER = TestScale.of(2, 200);

  private static final int KILLS = TestScale.of(2, 10);

  @RegisterExtension private final Clusters clusters = new Clusters();

  @Test
  void finalVersionEqualsAcknowledgedIncrements() throws Exception {
    ProcessCluster cluster = clusters.create(Options.plain()).start();
    History history = new History();
    try (Caller caller = Caller.of(cluster, history);
        Counting counting = new Counting(caller, "counter", WRITERS, MIN_PER_WRITER)) {
      counting.start();
      for (int kill = 1; kill <= KILLS; kill++) {
        long due = (long) WRITERS * MIN_PER_WRITER * kill / (KILLS + 1);
        Eventually.holds(due + " increments", LIMIT, () -> counting.successes() >= due);
        Leader old = cluster.awaitLeader(LIMIT);
        assertThat(counting.running()).as("writers are at work when the leader is killed").isTrue();
        long before = System.nanoTime();
        old.node().kill();
        Leader successor = cluster.awaitLeaderAfter(old, LIMIT);
        assertThat(successor.node()).isNotEqualTo(old.node());
        long then = counting.successes();
        Eventually.holds(
            "increments under the new leader",
            LIMIT,
            () -> counting.successes() > then || !counting.running());
        System.out.printf(
            "killed leader %s of term %d after %d increments; %s leads term %d, writes after %d ms%n",
            old.node(),
            old.term(),
            due,
            successor.node(),
            successor.term(),
            Duration.ofNanos(System.nanoTime() - before).toMillis());
        old.node().start();
      }
      counting.finish(LIMIT.multipliedBy(3));

      cluster.awaitReady();
      long version = caller.readSource("counter", LIMIT).getVersion();
      System.out.printf(
          "%d writers: version %d, %d acknowledged, %d conflicts, %d appends sent again%n",
          WRITERS,
          version,
          counting.successes(),
          counting.conflicts(),
          history.operations().stream().filter(History.Operation::everUnknown).count());
      assertThat(version)
          .isEqualTo(counting.successes())
          .isGreaterThanOrEqualTo((long) WRITERS * MIN_PER_WRITER);
      assertThat(counting.conflicts()).as("writers did contend").isPositive();

      for (NodeProcess node : cluster.nodes()) {
        List<RecordedEvent> log = cluster.connection(node).log(LIMIT);
        assertThat(HistoryChecker.check(history, log)).as("as %s reads it", node).isEmpty();
      }
      List<RecordedEvent> counter =
          cluster
              .connection(cluster.node(1))
              .read(ReadRequest.newBuilder().setSource("counter").build(), LIMIT);
      Map<String, Long> perWriter =
          counter.stream()
              .map(event -> event.getId().substring(0, event.getId().indexOf('-')))
              .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
      assertThat(perWriter)
          .hasSize(WRITERS)
          .allSatisfy((w, n) -> assertThat(n).isGreaterThanOrEqualTo(MIN_PER_WRITER));
    }
  }
}
