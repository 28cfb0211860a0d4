package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.cluster.WithOwnCluster;
import io.varve.proto.peer.v1.Belonging;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a listener that is promoted just as its election timer fires. */
@Timeout(120)
class ListenerTimerTest extends WithOwnCluster {

  @Test
  void promotionDoesNotDeadlockWithElectionTimer() throws Exception {
    cluster = TestCluster.raftOnly(directory, 1, TestCluster.QUICK).start().awaitReady();
    cluster.addJoining("timed", "n1");
    cluster
        .node("n1")
        .membership()
        .add(cluster.config("timed").self(), Belonging.BELONGING_LISTENER, List.of());
    cluster.start("timed");
    cluster.awaitReady();
    Thread timer =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().matches("timed@.*-FollowerState"))
            .findFirst()
            .orElseThrow();
    Field server = timer.getClass().getDeclaredField("server");
    server.setAccessible(true);
    Object listener = server.get(timer);
    Method stop = timer.getClass().getDeclaredMethod("stopRunning");
    stop.setAccessible(true);

    // Ratis holds this lock while it handles the promotion entry.
    synchronized (listener) {
      Eventually.holds(
          "the timer to want the lock", () -> timer.getState() == Thread.State.BLOCKED);

      assertThat((CompletableFuture<?>) stop.invoke(timer)).isDone();
    }
  }
}
