package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Append;
import io.varve.statemachine.AppendOutcome;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** Checks that a closed node leaks nothing. */
@Isolated("looks at all threads of the process")
@Timeout(180)
class ClosingTest extends WithOwnCluster {

  @Test
  void closeFailsPendingRequestsAndLeaksNoThreads() {
    // Threads of earlier tests with long heartbeat intervals may still be sleeping.
    Set<Thread> ofOtherTests = Thread.getAllStackTraces().keySet();
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK).start().awaitReady();
    String leader = cluster.awaitLeader();
    List<String> followers = cluster.othersThan(leader);
    followers.forEach(cluster::stop);
    Append append = Append.newBuilder().addEvents(TestCluster.event("s", 10)).build();
    CompletableFuture<List<AppendOutcome>> answer =
        cluster.node(leader).replicate(TestCluster.command(append));
    CompletableFuture<Void> barrier = cluster.node(leader).readBarrier();

    cluster.stop(leader);

    assertThat(answer).isCompletedExceptionally();
    assertThat(barrier).isCompletedExceptionally();
    Eventually.holds(
        () -> "no thread of a node to be left, but there are " + threadsOfNodes(ofOtherTests),
        () -> threadsOfNodes(ofOtherTests).isEmpty());
  }

  private static List<String> threadsOfNodes(Set<Thread> but) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !but.contains(thread))
        .map(Thread::getName)
        .filter(name -> name.startsWith("varve-") || name.matches(".*\\bn[123]\\b.*"))
        .toList();
  }
}
