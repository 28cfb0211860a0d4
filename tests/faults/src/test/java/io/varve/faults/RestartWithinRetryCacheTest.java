package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.RecordedEvent;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Kills, restarts and re-elects a leader while its earlier requests are still in the retry caches.
 * If a new request reused an old one's id, Ratis would return the cached success and append
 * nothing.
 */
@Tag("faults")
class RestartWithinRetryCacheTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;

  private static final Duration RETRY_CACHE = Duration.ofMinutes(10);

  private static final int APPENDS = TestScale.of(3_000, 30_000);

  @RegisterExtension private final Clusters clusters = new Clusters();

  private final History history = new History();

  @Test
  void reelectedLeaderReturnsNoStaleRetryCacheResponses() throws Exception {
    ProcessCluster cluster =
        clusters.create(Options.plain().with(NodeYaml.RETRY_CACHE_OF_TEN_MINUTES)).start();
    Leader leader = cluster.awaitLeader(LIMIT);
    NodeProcess a = leader.node();
    assertNewlyCommitted(
        Burst.exchange(history, cluster.connection(a), "before", APPENDS, 60, LIMIT));

    long killed = System.nanoTime();
    a.kill();
    Leader between = cluster.awaitLeaderAfter(leader, LIMIT);
    NodeProcess b = between.node();
    NodeProcess c = cluster.others(a, b).get(0);
    assertNewlyCommitted(
        Burst.exchange(history, cluster.connection(b), "between", APPENDS / 10, 60, LIMIT));
    a.start();
    cluster.awaitReady();
    cluster.awaitEqualHeads();

    // Make C miss an entry that A has, so that only A can be elected while B is paused. C is killed
    // because a paused process would later read the entry from its socket buffer.
    c.kill();
    assertNewlyCommitted(Burst.exchange(history, cluster.connection(b), "without-c", 1, 60, LIMIT));
    Eventually.holds(
        "A to have it",
        LIMIT,
        () ->
            cluster
                .self(a)
                .map(member -> member.getHead())
                .equals(cluster.self(b).map(member -> member.getHead())));
    b.pause();
    c.start();
    Leader again = cluster.awaitLeaderAfter(between, LIMIT);
    assertThat(again.node()).as("the restarted node leads again").isEqualTo(a);
    Duration since = Duration.ofNanos(System.nanoTime() - killed);
    assertThat(since).as("within the retry cache's time").isLessThan(RETRY_CACHE);
    b.resume();
    assertNewlyCommitted(
        Burst.exchange(history, cluster.connection(a), "after", APPENDS, 60, LIMIT));
    System.out.printf(
        "%s led terms %d and %d, killed in between, %d ms apart, %d appends before and after%n",
        a, leader.term(), again.term(), since.toMillis(), APPENDS);

    cluster.awaitReady();
    cluster.awaitEqualHeads();
    for (NodeProcess node : cluster.nodes()) {
      List<RecordedEvent> log = cluster.connection(node).log(LIMIT);
      assertThat(log).hasSize(2 * APPENDS + APPENDS / 10 + 1);
      assertThat(HistoryChecker.check(history, log)).as("as %s reads it", node).isEmpty();
    }
  }

  private static void assertNewlyCommitted(List<Attempt> attempts) {
    assertThat(attempts)
        .allSatisfy(attempt ->
            assertThat(attempt)
                .isInstanceOfSatisfying(
                    Attempt.Committed.class,
                    committed -> assertThat(committed.appended().getReplayed()).isFalse()));
  }
}
